"""Seeded sequences of requests, which are sent one at a time and compared with a reference model.

=============  ==============================================================
``model``      the certain and the possible holders of one point's places
``drawing``    the kinds of window, and the steps of a sequence
``playing``    sends the steps to a server, and tells the model the outcomes
``shrinking``  deletes the steps that a violation doesn't need
=============  ==============================================================
"""
