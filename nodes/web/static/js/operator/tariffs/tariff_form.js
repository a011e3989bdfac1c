// Dialog that edits a tariff, in fields or as JSON, and shows what typical charges would cost by it.

import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { call, get, query } from "../../core/api.js";
import { tariffLine } from "../../core/estimate.js";
import { t } from "../../core/i18n.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { points } from "../../core/point_store.js";
import { FormDialog, openDialog } from "../../core/ui/dialog.js";
import { errorText, linkButton, smallText, softText, stack } from "../../core/ui/elements.js";
import { Field, useForm } from "../../core/ui/form.js";
import { OWN_ZONE, zoneOf } from "../../core/zones.js";
import { fitsFields, inputsOf, TariffFields, tariffOf } from "./tariff_fields.js";
import { previewOf } from "./tariff_preview.js";

const DEBOUNCE_MS = 300;
const NAME = /^[a-z0-9]([a-z0-9-]{0,62}[a-z0-9])?$/;

/** Return the props of the field for the name of a new tariff or group. `taken`: those that saving would replace. */
export function nameField(taken) {
  function check(text) {
    if (!NAME.test(text.trim())) return { flaw: t("new.id_rule") };
    return taken.some(({ name }) => name === text.trim()) ? { flaw: t("form.name_taken") } : { value: text.trim() };
  }
  return { id: "catalog-name", label: t("new.name"), check, maxlength: 64, spellcheck: false, autocapitalize: "none" };
}

/**
 * Edit a node's tariff; null: a new one. `from`: the version whose prices the form begins with. Resolves to the saved
 * version, or to null.
 */
export function editTariff(catalog, tariff, from = tariff) {
  const own = points.all().filter((point) => point.node === catalog.node);
  const zone = zoneOf(own.find((point) => point.tariff_id === tariff?.id) ?? own[0]) ?? OWN_ZONE;
  const first = from === null ? { currency: own[0]?.currency ?? "" } : (from.short_form ?? from.tariff);
  const groupInputs = Object.entries(tariff?.groups ?? {}).map(([group, name]) => [`groups.${group}`, name]);
  const inputs = { ...editorInputs(first, !fitsFields(first)), ...Object.fromEntries(groupInputs) };
  return openDialog(TariffDialog, { ...catalog, tariff, zone, inputs });
}

/** Return a form's inputs for a tariff's definition, in fields or as JSON. */
const editorInputs = (definition, isJson) =>
  isJson ? { isJson, json: JSON.stringify(definition, null, 2) } : { isJson, ...inputsOf(definition) };

/** Return the definition in a form's checked values, or null without them. */
const definitionOf = (values, form) => values && (form.values.isJson ? values.json : tariffOf(values, form.values));

function TariffDialog({ node, tariffs, groups, tariff, zone, inputs }) {
  const form = useForm("tariff", inputs);
  const naming = useForm("catalog"); // apart, because the preview's checks must not complain about the name
  const preview = usePreview(form, zone);
  const seenId = useRef(tariff?.id);
  const { isJson } = form.values;

  function switchEditor() {
    const definition = definitionOf(form.read(), form);
    if (definition === null) return;
    if (isJson && !fitsFields(definition)) form.fail(t("form.json_only"));
    else form.set(editorInputs(definition, !isJson));
  }

  async function save() {
    preview.stop();
    const values = form.read();
    const name = tariff?.name ?? naming.read()?.name;
    if (values === null || name === undefined) return null;
    const present = (await get("/v1/tariffs", { node })).items.find((each) => each.name === name);
    if (present !== undefined && present.id !== seenId.current) {
      seenId.current = present.id;
      return form.fail(t("form.changed_meanwhile", { line: tariffLine(present) }));
    }
    const chosen = groups.map((group) => [group.name, values[`groups.${group.name}`]]).filter(([, other]) => other);
    const body = { groups: Object.fromEntries(chosen), ...definitionOf(values, form) };
    return (await call("PUT", ifVersion(`/v1/tariffs/${node}.${name}`, present?.version), { body })).data;
  }

  const others = tariffs.filter((each) => each.name !== tariff?.name);
  const editor = stack(
    tariff === null && h(Field, { form: naming, name: "name", ...nameField(tariffs) }),
    h("div", {}, isJson ? jsonField(form) : h(TariffFields, { form })),
    h("div", {}, linkButton(t(isJson ? "form.as_fields" : "form.as_json"), switchEditor)),
    groups.length > 0 && groupFields(form, groups, others),
    smallText(t("form.in_force")),
  );
  const figures = h("div", { class: preview.isOutdated ? "stack outdated" : "stack" }, preview.content);
  const side = h(
    "section",
    { class: "preview", "aria-label": t("form.preview"), tabindex: 0 },
    figures,
    errorText(form.error),
  );
  const onSend = () => save().catch((refusal) => form.revealRefusal(refusal));
  const props = { title: tariff?.name ?? t("tariffs.new"), look: "site-form tariff-form", yes: t("save"), onSend };
  return h(FormDialog, props, h("div", { class: "tariff-columns" }, editor, side));
}

/**
 * Return `{content, isOutdated, stop}`: the preview of a form, which is read when the user pauses. Errors are shown at the
 * fields, without moving the focus. After `stop()`, the present inputs get no preview.
 */
function usePreview(form, zone) {
  const inputs = JSON.stringify(form.values);
  const [shown, setShown] = useState({ inputs: null, content: null });
  const wanted = useRef(null);
  const stop = () => (wanted.current = null);

  async function readContent() {
    const body = definitionOf(form.check(), form);
    if (body === null) return softText(t("form.has_errors"));
    if (Object.keys(body).join() === "currency") return softText(t("form.no_price"));
    try {
      return previewOf((await call("POST", `/v1/tariffs/preview${query({ time_zone: zone })}`, { body })).data);
    } catch (refusal) {
      if (wanted.current === inputs) form.showRefusal(refusal);
      return softText(t("form.has_errors"));
    }
  }

  async function show() {
    const content = wanted.current === inputs && (await readContent());
    if (wanted.current === inputs) setShown({ inputs, content });
  }

  useLayoutEffect(() => {
    wanted.current = inputs;
    const timer = setTimeout(show, DEBOUNCE_MS);
    return () => {
      clearTimeout(timer);
      stop();
    };
  }, [inputs]);
  return { content: shown.content, isOutdated: shown.inputs !== inputs, stop };
}

const jsonField = (form) =>
  h(Field, { form, name: "json", label: t("form.json"), check: readJson, rows: 18, class: "mono", spellcheck: false });

function readJson(text) {
  try {
    const value = JSON.parse(text);
    return value?.constructor === Object ? { value } : { flaw: t("form.not_json", { detail: "{…}" }) };
  } catch (error) {
    return { flaw: t("form.not_json", { detail: error.message }) };
  }
}

/** Return the fields that give each group one of the `others` in place of this tariff. */
function groupFields(form, groups, others) {
  const options = [["", t("form.this_tariff")], ...others.map(({ name }) => [name, name])];
  const field = ({ name }) =>
    h(Field, { form, name: `groups.${name}`, id: `tariff-group-${name}`, label: name, options });
  return h("fieldset", { class: "wire" }, h("legend", {}, t("form.groups")), groups.map(field));
}
