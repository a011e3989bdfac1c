// Outside parties, which are connected over OCPI: their rows in the list of partners, and their dialogs.

import { allItems, call, get, query } from "../../core/api.js";
import { askForFields, confirm, inform } from "../../core/dialog.js";
import { caption, h, stack } from "../../core/dom.js";
import { formField, needed } from "../../core/form_field.js";
import { joinFacts } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { busyButton, factList, tag } from "../../core/page_parts.js";
import { toast } from "../../core/toast.js";
import { copyRow } from "../copy_row.js";

const CONNECT_MS = 60_000; // a node that registers at a party makes three calls, and waits 15 s for each
const REFUSED_MONTHS_MAX = 12; // how many monthly statements are searched for refused CDRs
const COLOURS = { invited: "busy", connected: "good" };
/** The fields that each way of connecting has, beside those of all. */
const WAYS = {
  invite: ["accept_drivers"],
  register: ["versions_url", "token_a", "accept_drivers"],
  direct: ["locations", "tariffs", "token", "version"],
};

const pathOf = (name, rest, node) => `/v1/partners/${encodeURIComponent(name)}${rest}${query({ node })}`;

/** Return a party's state, and what it hasn't got. */
export function partyCell({ ocpi, accepts_drivers: acceptsDrivers }) {
  const lines = [
    joinFacts([ocpi.version && `OCPI ${ocpi.version}`, ...ocpi.roles]),
    acceptsDrivers && t("partners.accept.both"),
    ocpi.unconfirmed_cdrs > 0 && t("party.unconfirmed", { n: ocpi.unconfirmed_cdrs }),
  ];
  const problems = [
    ocpi.refused_cdrs > 0 && t("party.refused", { n: ocpi.refused_cdrs }),
    ...Object.entries(ocpi.problems).map(([module, problem]) => `${module}: ${problem}`),
  ];
  return h(
    "div",
    { class: "agreement" },
    tag(tOrNull(`party.state.${ocpi.state}`) ?? ocpi.state, COLOURS[ocpi.state]),
    lines.filter(Boolean).map((line) => caption(line)),
    problems.filter(Boolean).map((problem) => h("small", { class: "error" }, problem)),
  );
}

/** Return the buttons of a party at the own node `at`. `onChange` is called after each. */
export function partyButtons({ node: id, name, at, ocpi }, onChange) {
  async function resend() {
    await call("POST", pathOf(id, "/ocpi/repetitions", at));
    toast(t("party.resent"));
  }
  async function end() {
    if (await confirm(t("party.end_ask", { name }), t("partners.end"), t("cancel"), null, "danger"))
      await call("DELETE", pathOf(id, "", at));
  }
  const button = (key, act) => busyButton(t(key), () => act().finally(onChange));
  return [
    ocpi.refused_cdrs > 0 && button("party.reasons", () => showRefusals(id, at)),
    (ocpi.refused_cdrs > 0 || "locations" in ocpi.problems) && button("party.resend", resend),
    ["invited", "connected"].includes(ocpi.state) && button("partners.end", end),
  ];
}

/** Show why a party has refused CDRs. Each reason is the dispute of a bill in a monthly statement. */
async function showRefusals(partner, node) {
  const { ocpi } = await get(pathOf(partner, "", node));
  const firstDay = new Date((await get("/v1/statements", { partner, node })).month);
  const refused = [];
  for (let count = 0; count < REFUSED_MONTHS_MAX && refused.length < ocpi.refused_cdrs; count++) {
    const month = firstDay.toISOString().slice(0, 7);
    const bills = await allItems("/v1/statements/bills", { partner, node, month, side: "receivable" });
    refused.push(...bills.filter(({ dispute }) => dispute !== null));
    firstDay.setUTCMonth(firstDay.getUTCMonth() - 1);
  }
  await inform(t("party.refused", { n: ocpi.refused_cdrs }), factList(refused.map(({ id, dispute }) => [id, dispute])));
}

/** Ask how to connect a party to the own `node`, connect it, and show what to pass on to it. */
export async function connectParty(node) {
  const [company, groups] = await Promise.all(["company", "groups"].map((kind) => get(`/v1/${kind}`, { node })));
  const fields = connectionFields(groups.items);
  if (company.party) delete fields.party;
  const answer = await askForFields(t("party.connect"), t("party.hint"), fields, t("party.submit"), async (values) => {
    if (values.party) await call("PUT", `/v1/company${query({ node })}`, { body: { party: values.party } });
    const options = { body: connectionBody(values), timeoutMs: CONNECT_MS };
    return (await call("POST", pathOf(values.id, "/ocpi", node), options)).data;
  });
  const token = answer?.token_a ?? answer?.token;
  if (!token) return;
  const rows = [copyRow(t("party.own_url"), answer.versions_url), copyRow(t("party.own_token"), token)];
  await inform(t("party.pass_on"), stack(rows));
}

function connectionFields(groups) {
  const field = (name, props) => formField({ id: `party-${name}`, label: t(`party.field.${name}`), ...props });
  const ways = Object.keys(WAYS).map((way) => [way, t(`party.way.${way}`)]);
  const fields = {
    party: field("party", { placeholder: "NL-REC", check: (text) => needed(text.toUpperCase()) }),
    id: field("id", { check: needed }),
    origins: field("origins", { check: needed }),
    way: field("way", { options: ways, onchange: showWay }),
    versions_url: field("versions_url"),
    token_a: field("token_a", { type: "password" }),
    locations: field("locations"),
    tariffs: field("tariffs"),
    token: field("token", { type: "password" }),
    version: field("version", { options: ["2.2.1", "2.3.0"].map((version) => [version, version]) }),
    accept_drivers: field("accept_drivers", { options: ["true", "false"].map((is) => [is, t(`partners.${is}`)]) }),
    group: field("group", { options: [["", t("partners.public")], ...groups.map(({ name }) => [name, name])] }),
  };
  function showWay() {
    const shown = WAYS[fields.way.input.value];
    for (const name of Object.values(WAYS).flat()) fields[name].element.hidden = !shown.includes(name);
  }
  showWay();
  return fields;
}

function connectionBody(values) {
  const given = (name) => values[name].trim() || undefined;
  const body = {
    origins: values.origins.split(/[\s,]+/),
    accept_drivers: values.accept_drivers === "true",
    group: values.group,
  };
  if (values.way === "invite") return body;
  if (values.way === "register") return { ...body, versions_url: values.versions_url, token_a: values.token_a.trim() };
  const endpoints = { locations: given("locations"), tariffs: given("tariffs") };
  return { ...body, accept_drivers: false, endpoints, token: given("token"), version: values.version };
}
