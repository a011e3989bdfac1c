// Outside parties, which are connected over OCPI: their rows in the list of partners, and their dialogs.

import { h } from "preact";
import { allItems, call, get, query } from "../../core/api.js";
import { joinFacts } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { toast } from "../../core/toast.js";
import { askForFields, confirm, inform } from "../../core/ui/dialog.js";
import { caption, stack } from "../../core/ui/elements.js";
import { needed } from "../../core/ui/form.js";
import { busyButton, factList, tag } from "../../core/ui/page_parts.js";
import { CopyRow } from "../parts/copy_row.js";

const CONNECT_MS = 60_000; // a node that registers at a party makes three calls, and waits 15 s for each
const REFUSED_MONTHS_MAX = 12; // how many monthly statements are searched for refused CDRs
const COLOURS = { invited: "busy", connected: "good" };
const WAYS = ["invite", "register", "direct"];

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

/** Return the buttons of a party at the own node `at`. */
export function partyButtons({ node: id, name, at, ocpi, version }) {
  async function resend() {
    await call("POST", pathOf(id, "/ocpi/repetitions", at));
    toast(t("party.resent"));
  }
  async function end() {
    if (await confirm(t("party.end_ask", { name }), t("partners.end"), t("cancel"), null, "danger"))
      await call("DELETE", ifVersion(pathOf(id, "", at), version));
  }
  const button = (key, act) => busyButton(t(key), act);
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
    const path = ifVersion(`/v1/company${query({ node })}`, company.version);
    if (values.party) {
      // The id stays if the connection fails. So the operator is told, and the next press names the new version.
      Object.assign(company, (await call("PUT", path, { body: { party: values.party } })).data);
      toast(t("party.id_saved", { id: company.party }));
    }
    const options = { body: connectionBody(values), timeoutMs: CONNECT_MS };
    return (await call("POST", pathOf(values.id, "/ocpi", node), options)).data;
  });
  const token = answer?.token_a ?? answer?.token;
  if (!token) return;
  const url = h(CopyRow, { label: t("party.own_url"), text: answer.versions_url });
  await inform(t("party.pass_on"), stack(url, h(CopyRow, { label: t("party.own_token"), text: token })));
}

function connectionFields(groups) {
  const field = (name, props) => ({ id: `party-${name}`, label: t(`party.field.${name}`), ...props });
  const onlyFor = (ways, name, props) => field(name, { ...props, isShown: ({ way }) => ways.includes(way) });
  const answers = ["true", "false"].map((is) => [is, t(`partners.${is}`)]);
  return {
    party: field("party", { placeholder: "NL-REC", check: (text) => needed(text.toUpperCase()) }),
    id: field("id", { check: needed }),
    origins: field("origins", { check: needed }),
    way: field("way", { options: WAYS.map((way) => [way, t(`party.way.${way}`)]), value: "invite" }),
    versions_url: onlyFor(["register"], "versions_url"),
    token_a: onlyFor(["register"], "token_a", { type: "password" }),
    locations: onlyFor(["direct"], "locations"),
    tariffs: onlyFor(["direct"], "tariffs"),
    token: onlyFor(["direct"], "token", { type: "password" }),
    version: onlyFor(["direct"], "version", { options: ["2.2.1", "2.3.0"].map((version) => [version, version]) }),
    accept_drivers: onlyFor(["invite", "register"], "accept_drivers", { options: answers }),
    group: field("group", { options: [["", t("partners.public")], ...groups.map(({ name }) => [name, name])] }),
  };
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
