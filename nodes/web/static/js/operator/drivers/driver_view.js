// The operator's page of one driver, with devices, cards, bookings, mail, block and data.

import { h } from "preact";
import { useRef } from "preact/hooks";
import { address } from "../../core/address.js";
import { call } from "../../core/api.js";
import { date, joinWords } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { identity, normalName } from "../../core/identity.js";
import { refreshResponses } from "../../core/responses.js";
import { toast } from "../../core/toast.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { confirm } from "../../core/ui/dialog.js";
import { actionButton, buttonLink, linkTo, primaryButton, smallText, softText } from "../../core/ui/elements.js";
import { useGet, useLatest } from "../../core/ui/hooks.js";
import { icon } from "../../core/ui/icons.js";
import { PageHeader, Section, statusNote, tag, twoLines } from "../../core/ui/page_parts.js";
import { DriverCards } from "./card_list.js";
import { DriverBookings } from "./driver_bookings.js";
import { DriverData, erasureText, useErasure } from "./driver_erasure.js";
import { DriverMail } from "./driver_mail.js";
import { explainForDrivers } from "./driver_name.js";
import { invite } from "./invite_dialog.js";

export const POLL_MS = 5_000;

/** Whether a driver has signed in on a device, and not only got a link for it. */
export const isUsed = (device) => device.signed_in_ms !== null;

/** The page. */
export function DriverPage({ spelling }) {
  const reading = useGet("/v1/drivers", { like: spelling }, POLL_MS);
  const stored = useRef(null); // stays after an erasure, so that the page doesn't turn to another driver
  if (reading.data?.items.some(({ id }) => id === spelling)) stored.current = spelling;
  const name = stored.current === spelling ? spelling : normalName(spelling);
  const erasure = useErasure(name);
  const noteRef = useRef(null);
  const driver = reading.data?.items.find(({ id }) => id === name);
  const isBlocked = driver?.blocked ?? false;
  const isHeldByErasure = useLatest(isBlocked && erasureText(erasure ?? [], true) !== null);

  function switchBlock() {
    const send = () => call("POST", "/v1/blocks", { body: { driver_id: name, blocked: !isBlocked } });
    const unblockedKey = () => (isHeldByErasure.current ? "drivers.stays_blocked" : "drivers.unblock_done");
    return isBlocked ? decide("unblock", { name }, send, unblockedKey) : decide("block", { name }, send);
  }

  const ofDriver = { driver: name, match: "whole" };
  const actions = [
    buttonLink(address("charges", null, { ...ofDriver, period: "all" }), [icon("list"), t("page.charges")]),
    buttonLink(address("reservations", null, ofDriver), [icon("clock"), t("page.reservations")]),
    actionButton(t(isBlocked ? "drivers.unblock" : "drivers.block"), switchBlock, { disabled: reading.data === null }),
    primaryButton([icon("link"), t("drivers.invite_device")], () => invite(name), { disabled: isBlocked }),
  ];
  return [
    h(PageHeader, { title: name, back: [address("drivers"), t("page.drivers")], actions }),
    statusNote(reading),
    h(DriverNote, { name, driver, reading, erasure, noteRef }),
    h(Devices, { name, devices: driver?.devices ?? [], state: reading.state }),
    h(DriverCards, { name }),
    h(DriverBookings, { name }),
    h(DriverMail, { name }),
    h(DriverData, { name, erasure, onAsked: () => noteRef.current?.scrollIntoView({ block: "center" }) }),
  ];
}

/** The note that says that a name is erased, blocked or unknown, and which drivers have similar names. */
function DriverNote({ name, driver, reading, erasure, noteRef }) {
  const erased = reading.data && erasureText(erasure ?? [], driver !== undefined);
  const isUnknown = driver === undefined && erasure !== null && reading.state === "whole";
  const state = erased ?? (driver?.blocked ? t("drivers.is_blocked") : isUnknown && t("drivers.unknown"));
  const others = reading.data?.items.filter(({ id }) => id !== name) ?? [];
  const text = joinWords([state, others.length > 0 && t("drivers.others")]);
  const links = others.map(({ id }) => [" ", linkTo(address("drivers", id), id)]);
  const look = joinWords(["note", erased ? "good" : driver?.blocked && "bad"]);
  const props = { ref: noteRef, class: look, role: "status", hidden: text === "" };
  return h("div", props, icon(erased ? "check" : "warn"), h("p", {}, text, links));
}

function Devices({ name, devices, state }) {
  function signOutButton(device) {
    const kind = isUsed(device) ? "sign_out" : "withdraw";
    const values = { name, device: device.name ?? t("drivers.device") };
    const send = () => call("DELETE", `/v1/devices/${encodeURIComponent(device.id)}`);
    return actionButton(t(`drivers.${kind}`), () => decide(kind, values, send));
  }
  const since = (device) => (isUsed(device) ? date(device.signed_in_ms) : tag(t("drivers.not_yet"), "warn"));
  const table = h(DataTable, {
    label: t("drivers.devices"),
    items: devices,
    state,
    columns: [
      tableColumn("drivers.device", deviceName),
      tableColumn("drivers.since", since),
      tableColumn("drivers.until", (device) => date(device.expires_ms)),
      { label: "", wide: true, cell: signOutButton },
    ],
    empty: t("drivers.no_devices"),
  });
  return h(
    Section,
    { title: t("drivers.devices") },
    table,
    !identity.authentication && smallText(t("drivers.no_keys")),
  );
}

function deviceName(device) {
  const name = isUsed(device) ? (device.name ?? t("drivers.device")) : t("drivers.open_link");
  const values = { date: date(device.invited_ms), name: device.invited_by };
  return twoLines(name, t(device.invited_by === null ? "drivers.invited_on" : "drivers.invited_by", values));
}

/** Ask, `send()` a block or a sign-out, and say which servers don't have it yet. `doneKey()` names the text of the result. */
async function decide(kind, values, send, doneKey = () => `drivers.${kind}_done`) {
  const where = identity.nodes && softText(t("drivers.only_at", { nodes: identity.nodes.join(", ") }));
  if (!(await confirm(t(`drivers.${kind}_ask`, values), t(`drivers.${kind}`), t("cancel"), where))) return;
  try {
    const { pending } = (await send()).data;
    await refreshResponses();
    toast(joinWords([t(doneKey(), values), pending.length > 0 && t("drivers.pending", { nodes: pending.join(", ") })]));
  } catch (error) {
    toast(explainForDrivers(error), "bad");
  }
}
