"""``python -m bench.command_cost COMMAND ...``: run a command, and print its CPU seconds and its peak memory in MB.

Linux counts the memory of a process's parent in the child's peak, so the command needs this small parent.
"""

import resource
import subprocess
import sys

if __name__ == "__main__":
    subprocess.run(sys.argv[1:], stdout=subprocess.DEVNULL, check=True)
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    peak_bytes = used.ru_maxrss * (1 if sys.platform == "darwin" else 1024)
    print(used.ru_utime + used.ru_stime, peak_bytes / 1e6)
