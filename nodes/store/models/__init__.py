"""The tables of a node's database, as SQLModel classes, with one module per feature.

A node has all tables, whichever features it runs. Only the node writes, but anybody may read::

    with Session(create_engine("sqlite:///data/server1.db")) as database:
        charges = database.exec(select(SessionRow).where(SessionRow.driver_id == "ana")).all()

A model with a ``record`` stores that record of ``nodes.domain``, whose fields say what the columns mean. Any change of a
model needs a migration (``nodes.store.migrations``). New columns go last, where a migration adds them.
"""

# ruff: noqa: F403 - the package offers every model, and importing all modules completes ``Row.metadata``

from nodes.store.models.alerts import *
from nodes.store.models.base import *
from nodes.store.models.billing import *
from nodes.store.models.drivers import *
from nodes.store.models.history import *
from nodes.store.models.journal import *
from nodes.store.models.load_tests import *
from nodes.store.models.mail import *
from nodes.store.models.ocpi import *
from nodes.store.models.partners import *
from nodes.store.models.points import *
from nodes.store.models.sites import *
from nodes.store.models.stations import *
from nodes.store.models.tariffs import *
from nodes.store.models.trips import *
from nodes.store.models.waiting import *
