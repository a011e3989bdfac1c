"""Points files in many formats (docs/reference/points_files.md), and their import.

=====================  ============================================================================
``points_file``        reads a file: ``read_points_file``, ``PointEntry``, ``power_warning``
``source``             opens it, or the file that it names
``native``             Recarga's own format, and the model to which every format is converted
``geojson``            a GeoJSON FeatureCollection of Points with Recarga's properties
``ocpi``               OCPI Locations of version 2.1.1, 2.2 and 2.3
``ocpi_tariffs``       OCPI Tariffs
``open_charge_map``    the JSON of Open Charge Map
``openstreetmap``      charging stations of OpenStreetMap
``own_table``          a table of one's own points; ``columns`` recognises its columns
``registers``          the tables of public registers
``stations``           stations of these formats, which may have several points
``free_text``          connectors, powers and prices in texts that people wrote
``draft``              a point while its file is being read; units and connector names of other formats
``table_document``     a table's positions, for messages
``context``            the date whose prices are read, and the notes about what was rounded, assumed or left out
``site_entries``       the sites of a file, and their import
``tariff_entries``     its tariffs and groups, and their import
``importer``           creates and changes a node's points as its file says
=====================  ============================================================================
"""

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from nodes.features.points_files.points_file import (
        POINTS_MAX,
        PointEntry,
        PointsFile,
        files_of,
        points_of,
        power_warning,
        read_points,
        read_points_file,
    )

__all__ = [
    "POINTS_MAX",
    "PointEntry",
    "PointsFile",
    "files_of",
    "points_of",
    "power_warning",
    "read_points",
    "read_points_file",
]


def __getattr__(name: str) -> object:
    """Import the readers of all formats lazily, so that only code that reads a file pays for the import."""
    if name not in __all__:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return getattr(import_module(".points_file", __name__), name)
