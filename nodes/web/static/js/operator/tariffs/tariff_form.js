// Dialog that edits a tariff, in fields or as JSON, and shows what typical charges would cost by it.

import { call, get, query } from "../../core/api.js";
import { lineName } from "../../core/bill_parts.js";
import { askWithForm } from "../../core/dialog.js";
import { errorText, h, linkButton, setChildren, setText, smallText, softText, stack } from "../../core/dom.js";
import { tariffLine } from "../../core/estimate.js";
import { formField, readFields } from "../../core/form_field.js";
import { duration, money, quantity, time, unitPrice, weekday } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { points } from "../../core/point_store.js";
import { explain } from "../../core/problems.js";
import { OWN_ZONE, zoneOf } from "../../core/zones.js";
import { fitsFields, tariffFields } from "./tariff_fields.js";

const DEBOUNCE_MS = 300;
const NAME = /^[a-z0-9]([a-z0-9-]{0,62}[a-z0-9])?$/;

/** Return the field for the name of a new tariff or group. `taken`: those that exist, which saving would replace. */
export function nameField(taken) {
  function check(text) {
    if (!NAME.test(text.trim())) return { flaw: t("new.id_rule") };
    return taken.some(({ name }) => name === text.trim()) ? { flaw: t("form.name_taken") } : { value: text.trim() };
  }
  return formField({
    id: "catalog-name",
    label: t("new.name"),
    check,
    maxlength: 64,
    spellcheck: "false",
    autocapitalize: "none",
  });
}

/**
 * Edit a node's tariff; null: a new one. `from`: the version whose prices the form begins with. Resolves to the saved
 * version, or to null.
 */
export async function editTariff({ node, tariffs, groups }, tariff, from = tariff) {
  const own = points.all().filter((point) => point.node === node);
  const zone = zoneOf(own.find((point) => point.tariff_id === tariff?.id) ?? own[0]) ?? OWN_ZONE;
  const name = tariff === null ? nameField(tariffs) : null;
  const others = tariffs.filter((each) => each.name !== tariff?.name).map((each) => [each.name, each.name]);
  const ofGroups = groups.map((group) => [
    group.name,
    formField({
      id: `tariff-group-${group.name}`,
      label: group.name,
      options: [["", t("form.this_tariff")], ...others],
    }),
  ]);
  for (const [group, field] of ofGroups)
    field.fill(tariff !== null && Object.hasOwn(tariff.groups, group) ? tariff.groups[group] : "");
  const place = h("div", {});
  const toggle = linkButton([], switchEditor);
  const error = errorText();
  const figures = stack();
  const preview = h("section", { class: "preview", "aria-label": t("form.preview"), tabindex: 0 }, figures, error);
  let editor;
  let timer;
  let edits = 0; // a response to an earlier input is dropped

  function use(definition, isJson) {
    editor = isJson ? jsonEditor(definition) : tariffFields(definition, changed);
    setChildren(place, editor.element);
    setText(toggle, t(isJson ? "form.as_fields" : "form.as_json"));
    toggle.isJson = isJson;
    changed();
  }

  function switchEditor() {
    const definition = editor.read();
    if (definition === null) focusError();
    else if (toggle.isJson && !fitsFields(definition)) setText(error, t("form.json_only"));
    else use(definition, !toggle.isJson);
  }

  function changed() {
    edits += 1;
    figures.classList.add("outdated");
    clearTimeout(timer);
    timer = setTimeout(showPreview, DEBOUNCE_MS);
  }

  async function showPreview() {
    const asked = edits;
    const body = editor.read();
    setText(error, "");
    if (body === null || Object.keys(body).join() === "currency") {
      setChildren(figures, softText(t(body === null ? "form.has_errors" : "form.no_price")));
      figures.classList.remove("outdated");
      return;
    }
    try {
      const { data } = await call("POST", `/v1/tariffs/preview${query({ time_zone: zone })}`, { body });
      if (asked === edits) setChildren(figures, previewOf(data));
    } catch (refusal) {
      if (asked !== edits) return;
      setChildren(figures, softText(t("form.has_errors")));
      showErrors(refusal);
    }
    if (asked === edits) figures.classList.remove("outdated");
  }

  /** Show each error at its field, without moving the focus: the user may be typing. */
  function showErrors(refusal) {
    const fields = {
      ...editor.byPath(),
      ...Object.fromEntries(ofGroups.map(([group, field]) => [`groups.${group}`, field])),
    };
    const errors = refusal.body?.errors ?? [];
    const isPlaced = ({ field }) => Object.hasOwn(fields, field);
    for (const { field, message } of errors.filter(isPlaced)) fields[field].refuse(message);
    setText(
      error,
      errors.length === 0
        ? explain(refusal)
        : errors
            .filter((each) => !isPlaced(each))
            .map(({ field, message }) => [field, message].filter(Boolean).join(": "))
            .join("\n"),
    );
  }

  function focusError() {
    const input = inputs.querySelector("[aria-invalid]");
    input?.closest("details")?.setAttribute("open", "");
    input?.focus();
    return null;
  }

  async function save() {
    clearTimeout(timer);
    edits += 1;
    const definition = editor.read();
    const named = name === null ? tariff : readFields({ name });
    if (definition === null || named === null) return focusError();
    const chosen = ofGroups
      .filter(([, { input }]) => input.value !== "")
      .map(([group, { input }]) => [group, input.value]);
    try {
      const { items } = await get("/v1/tariffs", { node });
      const present = items.find((each) => each.name === named.name);
      if (present !== undefined && present.id !== seenId) {
        seenId = present.id;
        setText(error, t("form.changed_meanwhile", { line: tariffLine(present) }));
        return null;
      }
      return (
        await call("PUT", `/v1/tariffs/${node}.${named.name}?if_version=${present?.version ?? 0}`, {
          body: { groups: Object.fromEntries(chosen), ...definition },
        })
      ).data;
    } catch (refusal) {
      showErrors(refusal);
      return focusError();
    }
  }

  let seenId = tariff?.id;
  const inputs = h(
    "div",
    { class: "stack", oninput: changed },
    name?.element,
    place,
    h("div", {}, toggle),
    ofGroups.length > 0 &&
      h(
        "fieldset",
        { class: "wire" },
        h("legend", {}, t("form.groups")),
        ofGroups.map(([, { element }]) => element),
      ),
    smallText(t("form.in_force")),
  );
  const first = from === null ? { currency: own[0]?.currency ?? "" } : (from.short_form ?? from.tariff);
  use(first, !fitsFields(first));
  const saved = await askWithForm(
    tariff?.name ?? t("tariffs.new"),
    h("div", { class: "tariff-columns" }, inputs, preview),
    t("save"),
    save,
    "site-form tariff-form",
  );
  clearTimeout(timer);
  return saved;
}

/** Return the same as `tariffFields`, for any tariff. */
function jsonEditor(definition) {
  function check(text) {
    try {
      const value = JSON.parse(text);
      return value?.constructor === Object ? { value } : { flaw: t("form.not_json", { detail: "{…}" }) };
    } catch (error) {
      return { flaw: t("form.not_json", { detail: error.message }) };
    }
  }
  const field = formField({
    id: "tariff-json",
    label: t("form.json"),
    check,
    rows: 18,
    class: "mono",
    spellcheck: "false",
    value: JSON.stringify(definition, null, 2),
  });
  return { element: field.element, byPath: () => ({}), read: () => field.read().value ?? null };
}

function previewOf({ summary, currency, examples, warnings, time_zone: zone }) {
  const example = ({
    name,
    start_ms: startMs,
    charge_s: chargeS,
    idle_s: idleS,
    energy_wh: wh,
    cost_minor: minor,
    cost,
  }) =>
    h(
      "li",
      {},
      h("span", {}, t(`example.${name}`)),
      h("strong", {}, money(minor, currency)),
      h(
        "small",
        { class: "soft use" },
        t("example.use", {
          start: `${weekday(startMs, zone)} ${time(startMs, zone)}`,
          energy: `${quantity(wh / 1000)} kWh`,
          charge: duration(chargeS * 1000),
          idle: duration(idleS * 1000),
        }),
      ),
      h(
        "ul",
        { class: "soft small" },
        cost.lines.map((line) =>
          h(
            "li",
            {},
            h("span", {}, lineName(line), line.unit && `, ${quantity(line.quantity, 2)} ${line.unit}`),
            unitPrice(line.incl_vat, currency),
          ),
        ),
      ),
    );
  return [
    h("h3", {}, t("form.preview")),
    h("p", { class: "small" }, tariffLine({ summary })),
    h("ul", { class: "examples" }, examples.map(example)),
    warnings.map((text) => h("p", { class: "note warning small", role: "status" }, text)),
  ];
}
