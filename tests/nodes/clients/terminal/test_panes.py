"""Tables in narrow terminals."""

import pytest
from rich.text import Text

from nodes.clients.terminal.keyed_table import fit_columns, shorten


@pytest.mark.parametrize(
    ("room", "widths"),
    [(100, (40, 10, 9)), (59, (40, 10, 9)), (45, (26, 10, 9)), (40, (30, 10)), (34, (24, 10)), (33, (33,)), (9, (9,))],
)
def test_amounts_are_shown_whole_or_not_at_all(room: int, widths: tuple[int, ...]) -> None:
    """Half a price reads as another price. Names give way first, then the last columns do."""
    assert fit_columns((40, 10, 9), 0, room) == widths


@pytest.mark.parametrize(
    ("room", "widths"), [(59, (24, 20, 11)), (48, (17, 20, 11)), (37, (6, 20, 11)), (36, (16, 20))]
)
def test_needed_columns_stay_while_names_are_narrowed(room: int, widths: tuple[int, ...]) -> None:
    """A point's price, in a terminal of 80 columns: there is room for 48 beside the details."""
    assert fit_columns((24, 20, 11, 10), 0, room, needed=3) == widths


def test_short_names_do_not_displace_other_columns() -> None:
    assert fit_columns((3, 12, 18, 7), 1, 40) == (3, 12, 18, 7)


@pytest.mark.parametrize(
    ("width", "shown"),
    [(24, "Shopping RioMar, Vaga 12"), (18, "Shopping Ri…aga 12"), (9, "Shopp… 12"), (3, "Sh…"), (1, "…")],
)
def test_the_end_of_a_long_name_stays(width: int, shown: str) -> None:
    """The places of one site differ only there."""
    assert shorten(Text("Shopping RioMar, Vaga 12"), width).plain == shown
