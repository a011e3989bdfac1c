"""Text output: sanitizing, translations, and the formats of numbers and times."""

import json
import re
from pathlib import Path
from string import Formatter
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from nodes import web
from nodes.clients.descriptions import cost_so_far, idle_note, point_sheet, point_status, session_status
from nodes.clients.errors import Refused, Undecided, Unreachable, problem_from
from nodes.clients.objects import KnownNode
from nodes.clients.output import LANGUAGES, SHOWN_CHARS_MAX, Localizer, json_line, language_of_user, plain
from nodes.clients.texts import TEXTS
from nodes.cluster.membership.reason import Reason, ReasonCode
from nodes.responses.problems import PROBLEMS
from tests.nodes.clients.terminal.examples import point, session
from tests.nodes.clients.times import NOON, ms

HOUR = 3_600_000


def test_translations_have_the_same_placeholders() -> None:
    for key, texts in (TEXTS | {kind.slug: (kind.en, kind.pt) for kind in PROBLEMS}).items():
        places = [{name for _, name, _, _ in Formatter().parse(text) if name is not None} for text in texts]
        assert places[0] == places[1], key
        assert all(texts)


@pytest.mark.parametrize(
    ("language", "money", "energy", "power"),
    [("en", "R$ 1,234.56", "7.20 kWh", "7.4 kW"), ("pt", "R$ 1.234,56", "7,20 kWh", "7,4 kW")],
)
def test_numbers_are_formatted_for_the_language(language: str, money: str, energy: str, power: str) -> None:
    """Currencies have their ISO 4217 decimals."""
    localizer = Localizer(language)
    assert localizer.money(123_456, "BRL") == money
    assert localizer.energy(7_200) == energy
    assert localizer.power(7_400) == power
    assert localizer.power(22_000) == "22 kW"
    assert Localizer("en").power(7_360) == "7.36 kW"
    assert [Localizer("en").distance(metres) for metres in (40, 2_512)] == ["40 m", "2.5 km"]
    assert Localizer("en").money(500, "JPY") == "JPY 500"
    assert Localizer("en").money(1_500, "KWD") == "KWD 1.500"
    assert Localizer("en").money(5, "\x1b[1") == "�[1 0.05"


def test_times_include_the_day_unless_it_is_today() -> None:
    localizer = Localizer("en")
    assert localizer.span(NOON, NOON + HOUR, NOON) == "12:00–13:00"
    assert localizer.span(NOON + 24 * HOUR, NOON + 25 * HOUR, NOON) == "tomorrow 12:00–13:00"
    assert localizer.span(NOON + 11 * HOUR, NOON + 13 * HOUR, NOON) == "23:00–tomorrow 01:00"
    assert localizer.span(NOON + 11 * HOUR, NOON + 12 * HOUR, NOON) == "23:00–00:00"
    assert localizer.moment(ms("2026-12-24T18:00:00"), NOON) == "Thu 24 Dec 18:00"
    assert Localizer("pt").moment(ms("2026-12-24T18:00:00"), NOON) == "qui 24 dez 18:00"
    assert [localizer.duration(seconds * 1000) for seconds in (0, 30, 3540, 3600, 5400, 172_800, 216_000)] == [
        "0 min",
        "30 s",
        "59 min",
        "1 h",
        "1 h 30 min",
        "2 days",
        "2 days 12 h",
    ]


def test_a_points_own_time_is_shown_if_its_clocks_differ() -> None:
    """The terminal's zone is UTC here. A zone that this machine doesn't know is ignored."""
    localizer = Localizer("pt")
    there = localizer.window(NOON, NOON + HOUR, NOON, "America/Campo_Grande")
    assert there == "12:00–13:00 (08:00–09:00, horário de Campo Grande)"
    late = Localizer("en").window(NOON + 14 * HOUR, NOON + 15 * HOUR, NOON, "America/Manaus")
    assert late == "tomorrow 02:00–03:00 (22:00–23:00 in Manaus)"
    for zone_name in (None, "Africa/Accra", "Nowhere/At_all", "../etc/passwd"):
        assert localizer.window(NOON, NOON + HOUR, NOON, zone_name) == "12:00–13:00"


def test_seconds_do_not_make_a_taken_time_look_free() -> None:
    """Who types 13:00 after "until 13:00" would be refused again."""
    localizer = Localizer("en")
    end = NOON + HOUR + 40_000
    body = {"type": "urn:recarga:problem:window-taken", "taken_start_ms": NOON, "taken_end_ms": end}
    assert localizer.explain(problem_from(409, body, None), NOON) == "that time is taken (12:00–13:01)"
    assert localizer.offer((end, end + HOUR), NOON) == "available 13:01–14:00"
    taken = point(status="CHARGING", next_free={"start_ms": end, "end_ms": None})
    assert point_status(taken, localizer, NOON).plain == "charging, available 13:01"
    until = {"until_ms": end, "open_ended": True, "no_show_ms": None}
    longer = point(status="CHARGING", next_free={"start_ms": end, "end_ms": None}, taken=until)
    assert point_status(longer, localizer, NOON).plain == "charging, available 13:01 or later"


def test_a_point_out_of_service_says_why_and_terms_of_zero_what_they_mean() -> None:
    localizer = Localizer("pt")
    terms = {"cancel_until_s": 0, "early_start_s": 0, "no_show_s": 900}
    sheet = point_sheet(point(status="INOPERATIVE", maintenance=True, terms=terms), localizer, NOON).plain
    assert "fora de serviço: em manutenção\n" in sheet
    assert "prazo de cancelamento: até conectar o carro\n" in sheet
    assert sheet.endswith("início antecipado: não\ntolerância de atraso: 15 min")
    both = point(status="OUTOFORDER", maintenance=True, fault="cabo cortado")
    reasons = "fora de serviço: com defeito\nem manutenção\ndefeito: cabo cortado\n"
    assert reasons in point_sheet(both, localizer, NOON).plain


def test_problems_are_explained_in_the_users_language() -> None:
    """Unknown problem types are shown in the node's words, without control characters."""
    body = {"type": "urn:recarga:problem:window-taken", "taken_start_ms": NOON, "taken_end_ms": NOON + HOUR}
    assert Localizer("pt").explain(problem_from(409, body, None), NOON) == "esse horário já está ocupado (12:00–13:00)"
    body = {"type": "urn:recarga:problem:window-too-short", "min_window_s": 300}
    assert (
        Localizer("en").explain(problem_from(422, body, None), NOON)
        == "too short: reserve this point for at least 5 min"
    )
    body = {"type": "urn:recarga:problem:token-for-other-nodes", "nodes": ["server1", "server2"]}
    assert Localizer("en").explain(problem_from(403, body, None), NOON) == "your access is only for server1, server2"
    assert Localizer("en").explain(Refused(409, {"type": "x", "detail": "new\x1b"}), NOON) == "new�"
    assert (
        Localizer("en").explain(Refused(409, {"type": "urn:recarga:problem:window-taken"}), NOON)
        == "that time is taken (?)"
    )
    assert "no server answers" in Localizer("en").explain(Unreachable("x"), NOON)
    assert Localizer("en").explain(Undecided("the trip is still pending: x"), NOON) == "the trip is still pending: x"


@pytest.mark.parametrize("language", LANGUAGES)
def test_every_problem_type_has_a_translation(language: str) -> None:
    assert len(PROBLEMS) > 50
    for kind in PROBLEMS:
        body = {"type": kind.uri, "title": kind.title, "status": kind.status, "detail": "price: too high"}
        text = Localizer(language).explain(problem_from(kind.status, body, None), NOON)
        assert text not in ("price: too high", kind.title), kind.slug
        assert ("price: too high" in text) == (
            kind.slug
            in (
                "invalid-request",
                "point-invalid",
                "station-refused",
                "mail-failed",
                "reports-outstanding",
                "tariff-in-use",
                "group-in-use",
                "bill-replaced",
                "not-assignable",
                "unknown-partner",
            )
        ), kind.slug


@pytest.mark.parametrize("language", LANGUAGES)
def test_every_reason_for_a_nodes_state_has_a_translation(language: str) -> None:
    """An unknown reason code is shown in the node's English, without control characters."""
    localizer = Localizer(language)
    for code in ReasonCode:
        reason = Reason(code, by="server3", probes=3, indirect=2, detail="too old")
        text = localizer.reason(known_node(**reason.json()))
        assert text == localizer(f"reason.{code}", by="server3", probes=3, indirect=2, detail="too old")
        assert "?" not in text
    assert localizer.reason(known_node(reason="new\x1b", reason_code="NEW", reason_values={"by": None})) == "new�"
    assert localizer.reason(known_node(reason="old")) == "old"
    assert "?" in localizer.reason(known_node(reason="x", reason_code="TOLD"))


def known_node(**more: Any) -> KnownNode:
    data = {"id": "server2", "self": False, "state": "ALIVE", "epoch": 1, "url": None, "points": 0, "points_seen": 0}
    return KnownNode.read(data | {"since_ms": 0, "heard_ms": 0, "stale": False, "lag": {"events": 0}} | more)


def test_no_problem_text_is_left_untranslated() -> None:
    assert [kind.slug for kind in PROBLEMS if kind.en == kind.pt] == []


def test_the_language_comes_from_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    """The default is English."""
    monkeypatch.setenv("LANG", "pt_BR.UTF-8")
    assert language_of_user() == "pt"
    monkeypatch.setenv("LC_ALL", "de_DE.UTF-8")
    assert language_of_user() == "en"


def test_an_unknown_status_is_shown_as_it_is() -> None:
    """Newer nodes may have others."""
    assert Localizer("pt").status("AVAILABLE") == "disponível"
    assert Localizer("pt").status("MELTING\x1b") == "MELTING�"


@pytest.mark.parametrize("language", LANGUAGES)
def test_statuses_have_the_same_names_in_the_web_client(language: str) -> None:
    """*Reserved* is left out: in Portuguese, a point and a reservation differ in gender."""
    parts = json.loads((Path(web.__file__).parent / "static" / "texts" / f"{language}.json").read_bytes())
    texts = parts["first_visit"] | parts["later"]
    theirs = {
        key.partition(".")[2]: text
        for key, text in texts.items()
        if re.fullmatch(r"(status|reservation|node)\.[A-Z_]+", key)
    }
    del theirs["RESERVED"]
    assert len(theirs) > 10
    assert {status: Localizer(language).status(status) for status in theirs} == {
        status: words.lower() for status, words in theirs.items()
    }


@given(st.text())
def test_control_characters_are_removed(text: str) -> None:
    """Escape sequences, bidirectional overrides and line breaks."""
    assert plain(text).isprintable()
    assert len(plain(text)) <= SHOWN_CHARS_MAX


def test_printable_text_is_not_changed() -> None:
    """Accents, other scripts, and brackets that look like markup."""
    for text in ("Praça da Sé", "[bold red]x[/]", "充电站", "🔌"):
        assert plain(text) == text
    assert plain("\x1b]0;evil\x07") == "�]0;evil�"
    assert plain("a\u202eb\x9b31m\u2028") == "a�b�31m�"


@pytest.mark.slow
@given(
    st.recursive(
        st.text() | st.integers(-(2**53), 2**53) | st.none(),
        lambda inner: st.lists(inner) | st.dictionaries(st.text(), inner),
    )
)
def test_json_lines_are_printable_and_equal_to_their_data(data: object) -> None:
    line = json_line(data)
    assert json.loads(line) == data
    assert line.isprintable()


@pytest.mark.parametrize(
    ("more", "english", "portuguese"),
    [
        ({"status": "INOPERATIVE", "station_state": "OFFLINE"}, "station offline", "estação sem conexão"),
        ({"status": "INOPERATIVE", "station_state": "UNAVAILABLE"}, "not available now", "indisponível agora"),
        (
            {"status": "INOPERATIVE", "station_state": "OFFLINE", "maintenance": True},
            "under maintenance",
            "em manutenção",
        ),
        ({"status": "BLOCKED", "station_state": "OCCUPIED"}, "car plugged in", "carro conectado"),
    ],
)
def test_a_point_shows_why_its_station_is_not_ready(more: dict[str, Any], english: str, portuguese: str) -> None:
    shown = [point_status(point(**more), Localizer(language), 0, is_short=True).plain for language in ("en", "pt")]
    assert shown == [english, portuguese]


def test_a_session_is_not_finished_until_its_station_confirms_the_stop() -> None:
    ended = [session(status="COMPLETED", stop_pending=is_pending) for is_pending in (True, False)]
    assert [session_status(each, Localizer("en")).plain for each in ended] == ["stop not confirmed", "finished"]


def test_a_running_session_under_a_tariff_shows_the_nodes_cost_and_warns_of_the_idle_fee() -> None:
    idle = session(tariff_id="server1.standard.v1", cost_minor=777, idle_since_ms=0, idle_fee_from_ms=600_000)
    localizer = Localizer("en")
    before, after = (idle_note(idle, localizer, now_ms) or "" for now_ms in (1, 600_000))
    assert cost_so_far(idle) == 777
    assert before.endswith(f"; unplug by {localizer.clock(600_000)} to avoid the idle fee")
    assert after.endswith(f"; the idle fee has been running since {localizer.clock(600_000)}")
    assert idle_note(session(), localizer, 0) is None
