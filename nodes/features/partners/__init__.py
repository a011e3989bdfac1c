"""Partners: drivers of one company charge at the points of another, and the two settle monthly.

The owner enters each bill or credit for a contract in the transaction that issues it, with a sequence number for that
partner. The home fetches the entries that follow its last entry, and stores each entry in one transaction with its
position in the sequence. So each entry arrives once, whichever side crashes. If the owner was restored from a backup
and doesn't know that position, the home reads all entries again, and keeps what it has. Bills that the owner has lost
then stay in the home's payable.
"""
