// The operator's page of drivers: their list, and one driver with devices, cards, bookings, mail, block and data.

import { call, firstPages, get, missingNodes } from "../../core/api.js";
import { confirm } from "../../core/dialog.js";
import { actionButton, h, linkTo, primaryButton, setChildren, smallText, softText } from "../../core/dom.js";
import { endAll } from "../../core/emitter.js";
import { date, joinWords } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { emptyState, icon } from "../../core/icons.js";
import { identity } from "../../core/identity.js";
import { listReader } from "../../core/list_reader.js";
import {
  address,
  dataTable,
  filterBar,
  olderButton,
  pageHeader,
  poll,
  section,
  statusNote,
  tableColumn,
  tag,
  twoLines,
} from "../../core/page_parts.js";
import { toast } from "../../core/toast.js";
import { driverCards } from "./card_list.js";
import { bookingsSection } from "./driver_bookings.js";
import { dataSection, erasureText } from "./driver_erasure.js";
import { mailSection } from "./driver_mail.js";
import { explainForDrivers } from "./driver_name.js";
import { importDrivers } from "./import_dialog.js";
import { invite } from "./invite_dialog.js";

const PAGE = 50;
const POLL_MS = 5_000;

export const view = (root, { id, query }) => (id === null ? listView(root, query) : driverView(root, id.trim()));

const isUsed = (device) => device.signed_in_ms !== null;

function stateOf({ blocked, devices }) {
  if (blocked) return tag(t("drivers.blocked"), "bad");
  if (devices.some(isUsed)) return tag(t("drivers.signed_in"), "good");
  return devices.length > 0 ? tag(t("drivers.invited"), "warn") : "";
}

function listView(root, query) {
  let pages = 1;
  const note = statusNote();
  const nobody = h("div", {});
  const filters = filterBar([{ name: "q", label: t("drivers.search"), type: "search" }], query, () => {
    pages = 1;
    read();
  });
  const more = olderButton(() => {
    pages += 1;
    return read();
  }, t("drivers.more"));
  const table = dataTable({
    label: t("page.drivers"),
    columns: [
      tableColumn("drivers.name", ({ id }) => id),
      tableColumn("drivers.devices", ({ devices }) => String(devices.filter(isUsed).length), { numeric: true }),
      tableColumn("page.cards", ({ cards }) => String(cards), { numeric: true }),
      tableColumn("drivers.state", stateOf),
    ],
    key: ({ id }) => id,
    href: ({ id }) => address("drivers", id),
    empty: nobody,
  });

  function show(list, state) {
    more.hidden = !list?.hasMore;
    setChildren(nobody, emptyState("person", t(filters.values().q === "" ? "drivers.none" : "drivers.no_match")));
    table.show(list?.items ?? [], state);
  }

  const load = () => firstPages("/v1/drivers", { q: filters.values().q.slice(0, 100), limit: PAGE }, pages);
  const { read, end } = listReader({ key: filters.values, load, show, note });
  const inviting = primaryButton([icon("link"), t("drivers.invite")], () => invite().then(read));
  const importing = actionButton(t("import.title"), () => importDrivers().then(read));
  setChildren(
    root,
    pageHeader({ title: t("page.drivers"), actions: [importing, inviting] }),
    note.element,
    filters.element,
    table.element,
    more,
  );
  return endAll([end, poll(() => pages > 1 || read(), POLL_MS)]);
}

function driverView(root, name) {
  let isBlocked = false;
  let erasure = null; // its state at each server, once that is read
  const note = statusNote();
  const about = h("div", { class: "note", role: "status", hidden: true });
  const bookings = h("div", {});
  const cards = h("div", {});
  const mail = h("div", {});
  const readMail = mailSection(mail, name);
  const data = h("div", {});
  const charges = h(
    "a",
    { class: "button", href: address("charges", null, { driver: name, match: "whole", period: "all" }) },
    icon("list"),
    t("page.charges"),
  );
  const reservations = h(
    "a",
    { class: "button", href: address("reservations", null, { driver: name, match: "whole" }) },
    icon("clock"),
    t("page.reservations"),
  );
  const blocking = actionButton(t("drivers.block"), switchBlock, { disabled: true });
  const inviting = primaryButton([icon("link"), t("drivers.invite_device")], () => invite(name).then(read));
  const devices = dataTable({
    label: t("drivers.devices"),
    columns: [
      tableColumn("drivers.device", (each) =>
        twoLines(
          isUsed(each) ? (each.name ?? t("drivers.device")) : t("drivers.open_link"),
          t(each.invited_by === null ? "drivers.invited_on" : "drivers.invited_by", {
            date: date(each.invited_ms),
            name: each.invited_by,
          }),
        ),
      ),
      tableColumn("drivers.since", (each) =>
        isUsed(each) ? date(each.signed_in_ms) : tag(t("drivers.not_yet"), "warn"),
      ),
      tableColumn("drivers.until", (each) => date(each.expires_ms)),
      {
        label: "",
        wide: true,
        cell: (each) => actionButton(t(isUsed(each) ? "drivers.sign_out" : "drivers.withdraw"), () => signOut(each)),
      },
    ],
    key: ({ id }) => id,
    empty: t("drivers.no_devices"),
  });

  async function read() {
    try {
      const page = await get("/v1/drivers", { like: name });
      const driver = page.items.find(({ id }) => id === name);
      const others = page.items
        .filter(({ id }) => id !== name)
        .map(({ id }) => [" ", linkTo(address("drivers", id), id)]);
      isBlocked = driver?.blocked ?? false;
      const erased = erasureText(erasure ?? [], driver !== undefined);
      const isUnknown = driver === undefined && erasure !== null && page.missing.length === 0;
      const texts = [
        erased ?? (isBlocked ? t("drivers.is_blocked") : isUnknown && t("drivers.unknown")),
        others.length > 0 && t("drivers.others"),
      ].filter(Boolean);
      const content = h("p", {}, texts.join(" "), others);
      if (!content.isEqualNode(about.lastChild)) setChildren(about, icon(erased === null ? "warn" : "check"), content);
      about.hidden = texts.length === 0;
      about.classList.toggle("bad", isBlocked && erased === null);
      about.classList.toggle("good", erased !== null);
      blocking.textContent = t(isBlocked ? "drivers.unblock" : "drivers.block");
      blocking.disabled = false;
      inviting.disabled = isBlocked;
      note.missing(missingNodes(page));
      devices.show(driver?.devices ?? [], page.missing.length > 0 ? "partial" : "whole");
    } catch (error) {
      note.failed(error);
    }
  }

  async function followErasure(nodes) {
    await cardList.read();
    await readMail();
    erasure = nodes;
    await read();
  }

  /** Ask, send a block or a sign-out, and say which servers don't have it yet. */
  async function decide(kind, values, method, path, body) {
    const where = identity.nodes === null ? null : softText(t("drivers.only_at", { nodes: identity.nodes.join(", ") }));
    if (!(await confirm(t(`drivers.${kind}_ask`, values), t(`drivers.${kind}`), t("cancel"), where))) return;
    try {
      const { pending } = (await call(method, path, { body })).data;
      await read();
      const staysBlocked = kind === "unblock" && isBlocked && erasureText(erasure ?? [], true) !== null;
      toast(
        joinWords([
          t(staysBlocked ? "drivers.stays_blocked" : `drivers.${kind}_done`, values),
          pending.length > 0 && t("drivers.pending", { nodes: pending.join(", ") }),
        ]),
      );
    } catch (error) {
      toast(explainForDrivers(error), "bad");
      await read();
    }
  }

  function switchBlock() {
    return decide(isBlocked ? "unblock" : "block", { name }, "POST", "/v1/blocks", {
      driver_id: name,
      blocked: !isBlocked,
    });
  }

  const signOut = (device) =>
    decide(
      isUsed(device) ? "sign_out" : "withdraw",
      { name, device: device.name ?? t("drivers.device") },
      "DELETE",
      `/v1/devices/${encodeURIComponent(device.id)}`,
    );

  const header = pageHeader({
    title: name,
    back: [address("drivers"), t("page.drivers")],
    actions: [charges, reservations, blocking, inviting],
  });
  const open = identity.authentication ? null : smallText(t("drivers.no_keys"));
  setChildren(
    root,
    header,
    note.element,
    about,
    section(t("drivers.devices"), {}, devices.element, open),
    cards,
    bookings,
    mail,
    data,
  );
  const cardList = driverCards(cards, name);
  return endAll([
    poll(read, POLL_MS),
    bookingsSection(bookings, name),
    cardList.end,
    dataSection(data, name, followErasure, () => about.scrollIntoView({ block: "center" })),
  ]);
}
