// The dialogs that make, change and end an agreement, at all nodes of the operator's company.

import { call, get, Problem, query } from "../../core/api.js";
import { everywhere, partlyText } from "../../core/everywhere.js";
import { duration, joinWords } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { explain } from "../../core/problems.js";
import { askForFields, confirm } from "../../core/ui/dialog.js";

const OFFLINE_CARDS_S = [0, 3_600, 86_400, 604_800];

/**
 * Send a request about a partner to each node. `versions` has the agreement as the operator saw it, by node, and follows
 * the changes. If one node fails, the others are still changed, and the error names it, so that the operator can repeat all.
 */
async function atEach(versions, method, partner, body) {
  async function send(node) {
    const path = ifVersion(`/v1/partners/${partner}${query({ node })}`, versions.get(node));
    try {
      versions.set(node, (await call(method, path, { body })).data.version);
    } catch (error) {
      const hasNothingToEnd = method === "DELETE" && error.kind === "unknown-partner";
      if (!hasNothingToEnd) throw error;
    }
  }
  const result = await everywhere(send, [...versions.keys()]);
  if (result.missing.length === 0) return true;
  const refusal = result.missing.find(({ reason }) => reason === "refused")?.error;
  const why = refusal && (refusal.body.errors?.[0].message ?? explain(refusal));
  throw new Problem(503, { detail: joinWords([partlyText(result), why]) }, null);
}

const offlineText = (seconds) =>
  seconds === 0 ? t("partners.refuse") : t("partners.accept_for", { span: duration(seconds * 1000) });

/** Ask for the terms, beginning with those of the node `at`, and state them at all nodes of `versions`. */
export async function editAgreement(partner, name, versions, at) {
  const [partners, groups] = await Promise.all(["partners", "groups"].map((kind) => get(`/v1/${kind}`, { node: at })));
  const {
    own = null,
    theirs = null,
    group = null,
    version = 0,
  } = partners.items.find(({ node }) => node === partner) ?? {};
  versions.set(at, version);
  const field = (id, options, value, check) => ({ id, label: t(`partners.${id}`), options, value, check });
  // A new agreement begins with what the partner has offered, or else with both directions.
  const proposed = [own, theirs && { send_drivers: theirs.accept_drivers, accept_drivers: theirs.send_drivers }].find(
    (terms) => terms?.send_drivers || terms?.accept_drivers,
  );
  const answers = ["true", "false"].map((each) => [each, t(`partners.${each}`)]);
  const consent = (id) => field(id, answers, String(proposed?.[id] ?? true), (text) => ({ value: text === "true" }));
  const groupOptions = [["", t("partners.public")], ...groups.items.map((each) => [each.name, each.name])];
  const offlineS = own?.offline_cards_s ?? 0;
  const offlineOptions = [...new Set([...OFFLINE_CARDS_S, offlineS])].map((seconds) => [seconds, offlineText(seconds)]);
  const fields = {
    send_drivers: consent("send_drivers"),
    accept_drivers: consent("accept_drivers"),
    group: field("group", groupOptions, group),
    offline_cards_s: field("offline_cards_s", offlineOptions, offlineS, (text) => ({ value: Number(text) })),
  };
  const hint = t("partners.hint", { nodes: [...versions.keys()].join(", "), partner });
  await askForFields(t("partners.with", { name }), hint, fields, t("save"), (body) =>
    atEach(versions, "PUT", partner, body),
  );
}

/** End an agreement at all nodes of `versions`, if the operator confirms it. */
export async function endAgreement(partner, name, versions) {
  if (await confirm(t("partners.end_ask", { name }), t("partners.end"), t("cancel"), null, "danger"))
    await atEach(versions, "DELETE", partner);
}
