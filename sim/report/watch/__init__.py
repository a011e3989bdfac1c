"""The view of a run at work: live in a browser (``recarga run --watch``), and as the replay in a report.

``layout``       which nodes and places the view shows, and how long a frame is
``frames``       the data of one moment, as the page gets it
``recorder``     builds frames from a run's record, one after another
``occupancy``    counts the charges, reservations and waiting drivers at each place
``hosts``        the state of nodes and broker under faults
``races``        the result of a race, in words
``replay``       all frames of a finished run, from its history and databases
``live_record``  the frames of a running run, from its growing history
``server``       the process that serves the live view
``live_view``    the run's side of that process
``page``         the page's script and style

A process of its own serves the page, so that the load generator stays on time.
"""
