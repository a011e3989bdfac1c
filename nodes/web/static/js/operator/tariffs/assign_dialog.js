// The dialog in which an operator chooses the sites and points of a tariff.

import { h } from "preact";
import { useState } from "preact/hooks";
import { call, Problem } from "../../core/api.js";
import { compareTexts, rate } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { submit } from "../../core/outbox.js";
import { points, refreshPoints, storePoint } from "../../core/point_store.js";
import { matches } from "../../core/point_text.js";
import { explain, explainOutcome } from "../../core/problems.js";
import { FormDialog, inform, openDialog } from "../../core/ui/dialog.js";
import { caption, errorText, linkButton, searchInput, smallText, statusText } from "../../core/ui/elements.js";
import { Field, useForm } from "../../core/ui/form.js";
import { OWN_ZONE } from "../../core/zones.js";
import { changeOfPoint } from "../points/point_changes.js";
import { zoneOptions } from "../points/point_form.js";
import { readSites } from "../sites/sites.js";

const SEARCH_FROM = 12; // points
const LOCAL_TIMES = ["start_time", "day_of_week", "start_date", "end_date"];

/** Show the dialog, until all changes are saved. */
export async function assignTariff(node, tariff) {
  const { currency } = tariff;
  const own = points.all().filter((point) => point.node === node && point.currency === currency);
  if (own.length === 0) return inform(t("assign.no_points", { node, currency }));
  const { items: sites } = await readSites([node]);
  const choices = choicesOf(
    tariff,
    sites,
    own.sort((a, b) => compareTexts(a.name, b.name)),
  );
  return openDialog(AssignDialog, { tariff, ...choices });
}

/**
 * Return the choices `ofSites` and `ofPoints`, as the operator sees them when the dialog opens. A choice is `{key, item,
 * present, isOn, lacksZone, save}`. A tariff with local times needs a time zone where a point has none.
 */
function choicesOf(tariff, sites, own) {
  const siteOf = (point) => sites.find((site) => site.points.some((each) => each.point_id === point.id));
  const hasTimes = tariff.summary.prices.some(({ when }) => LOCAL_TIMES.some((key) => key in when));
  const zoneless = own.filter((point) => hasTimes && !point.time_zone && !siteOf(point)?.time_zone);
  const choice = (kind, item, more) => ({
    key: `${kind}-${item.id}`,
    item,
    isOn: item.tariff === tariff.name,
    ...more,
  });
  const siteChoice = (site) =>
    choice("site", site, {
      present: site.tariff && t("assign.now", { name: site.tariff }),
      lacksZone: zoneless.some((point) => siteOf(point) === site),
      save: saveSite,
    });
  const pointChoice = (point) =>
    choice("point", point, { present: presentPrice(point), lacksZone: zoneless.includes(point), save: savePoint });
  return { ofSites: sites.map(siteChoice), ofPoints: own.map(pointChoice) };
}

const presentPrice = (point) =>
  point.tariff_id
    ? t(point.tariff ? "assign.now" : "assign.by_site", { name: point.tariff_id.split(".")[1] })
    : t("assign.now", { name: rate(point.price_per_kwh_minor, point.currency) });

/** Resolve to the saved site. */
async function saveSite(site, tariffName, zone) {
  const body = { ...site, tariff: tariffName, ...zone };
  return (await call("PUT", ifVersion(`/v1/sites/${site.id}`, site.version), { body })).data;
}

/** Resolve to the saved point. */
async function savePoint(point, tariffName, zone) {
  const entry = await submit(changeOfPoint(point, { tariff: tariffName ?? "", ...zone })).finished;
  if (entry.state === "refused") throw entry.problem;
  if (entry.state !== "done") throw new Problem(503, { detail: explainOutcome(entry) }, null);
  storePoint(entry.answer);
  return entry.answer;
}

function AssignDialog({ tariff, ofSites, ofPoints }) {
  const all = [...ofSites, ...ofPoints];
  const form = useForm("assign", { ...Object.fromEntries(all.map(({ key, isOn }) => [key, isOn])), zone: OWN_ZONE });
  const [searched, setSearched] = useState("");
  const [progress, setProgress] = useState(null); // `{number, all}` while the changes are saved
  const found = ofPoints.filter(({ item }) => matches(item, searched.trim()));

  async function saveChoice(choice) {
    const isOn = !choice.isOn;
    const zone = isOn && choice.lacksZone ? { time_zone: form.values.zone } : {};
    choice.item = await choice.save(choice.item, isOn ? tariff.name : null, zone);
    choice.isOn = isOn;
  }

  async function onSend() {
    setSearched(""); // so that every error can be seen
    const flaws = {};
    // Points come first, because a site's tariff changes the versions of its points.
    const changes = [...ofPoints, ...ofSites].filter(({ key, isOn }) => form.values[key] !== isOn);
    for (const [at, choice] of changes.entries()) {
      setProgress({ number: at + 1, all: changes.length });
      await saveChoice(choice).catch(
        (refusal) => (flaws[choice.key] = refusal.body?.errors?.[0]?.message ?? explain(refusal)),
      );
    }
    setProgress(null);
    await refreshPoints();
    const failedCount = Object.keys(flaws).length;
    if (failedCount === 0) return true;
    form.flaws = flaws;
    form.fail(t("assign.failed", { n: failedCount }));
    return form.revealFlaw();
  }

  const box = ({ key, item, present }) =>
    h(Field, { key, form, name: key, type: "checkbox", label: [item.name, " ", caption(present)] });
  const part = (title, choices, tools) =>
    h("fieldset", { class: "stack" }, h("legend", {}, title), tools, h("div", { class: "choices" }, choices.map(box)));
  const search = searchInput(t("filter.text"), {
    value: searched,
    onInput: ({ target }) => setSearched(target.value),
    onKeyDown: (event) => event.key === "Enter" && event.preventDefault(),
  });
  const tickAll = linkButton(t("assign.all"), () => form.set(Object.fromEntries(found.map(({ key }) => [key, true]))));
  const needsZone = ofPoints.some(({ lacksZone }) => lacksZone);
  return h(
    FormDialog,
    { title: t("assign.title", { name: tariff.name }), look: "site-form", yes: t("save"), onSend },
    smallText(t("assign.hint", { currency: tariff.currency })),
    ofSites.length > 0 && part(t("site.title"), ofSites),
    part(t("operator.points"), found, h("div", { class: "inline" }, ofPoints.length >= SEARCH_FROM && search, tickAll)),
    needsZone && h(Field, { form, name: "zone", label: t("assign.zone"), options: zoneOptions(OWN_ZONE) }),
    statusText(progress && t("assign.progress", progress)),
    errorText(form.error),
  );
}
