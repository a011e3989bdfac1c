// Dialog that imports drivers from a table: choose a file, check the preview, import.

import { h } from "preact";
import { useState } from "preact/hooks";
import { call, get } from "../../core/api.js";
import { contactPath } from "../../core/contacts.js";
import { partlyText } from "../../core/everywhere.js";
import { t } from "../../core/i18n.js";
import { addStyles } from "../../core/page.js";
import { toast } from "../../core/toast.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { FormDialog, inform, openDialog } from "../../core/ui/dialog.js";
import { errorText, smallText, stack, statusText } from "../../core/ui/elements.js";
import { Field, useForm } from "../../core/ui/form.js";
import { warningNote } from "../../core/ui/icons.js";
import { twoLines } from "../../core/ui/page_parts.js";
import { explainForDrivers } from "./driver_name.js";
import { mailInvitations, writeDrivers } from "./import_requests.js";

await addStyles("drivers.css");

const FILE_BYTES_MAX = 65_536; // the nodes' limit for a request's body

/** Show the dialog. Resolves when it is closed. */
export const importDrivers = () => openDialog(ImportDialog);

/** Resolve to the node's preview of a file, with `mayInvite`: whether the drivers can get invitations by mail. */
async function readPlan(file) {
  const { data: plan } = await call("POST", "/v1/driver-imports/preview", { body: file });
  const addressee = plan.drivers.find((driver) => driver.email);
  const hasMail = addressee !== undefined && (await get(contactPath(addressee.driver_id))).has_mail;
  return { ...plan, mayInvite: hasMail && plan.problems.length === 0 };
}

function ImportDialog() {
  const form = useForm("import");
  const [plan, setPlan] = useState(null);
  const [isWriting, setWriting] = useState(false);

  function choose(file) {
    setPlan(null);
    form.set({ file });
    form.fail("");
  }

  /** Empty the input, because a browser reports no change if the user corrects a file and chooses it again. */
  function forgetFile({ target }) {
    target.value = "";
    choose(null);
  }

  async function showPreview({ target }) {
    const [file] = target.files;
    choose(file);
    if (file === undefined) return;
    if (file.size > FILE_BYTES_MAX) return form.refuse("file", t("import.too_large"));
    const found = await readPlan(file).catch((failure) => form.refuse("file", explainForDrivers(failure)));
    if (file === form.values.file) setPlan(found);
  }

  async function write({ drivers, mayInvite }) {
    const result = await writeDrivers(drivers);
    if (result.missing.length > 0) return form.fail(partlyText(result));
    toast(t("import.done", { count: drivers.length }));
    if (mayInvite && form.values.invite) await reportInvitations(await mailInvitations(drivers));
    return true;
  }

  function onSend() {
    if (plan === null) return form.refuse("file", t("import.choose"));
    if (plan.problems.length > 0) return form.refuse("file", t("import.correct"));
    form.fail("");
    setWriting(true);
    return write(plan)
      .catch((failure) => form.fail(`${explainForDrivers(failure)} ${t("import.interrupted")}`))
      .finally(() => setWriting(false));
  }

  // A page can't set a file input's value, so the field leaves that to the browser.
  const fileProps = { type: "file", accept: ".csv,.tsv,.txt,.xlsx", value: undefined, onInput: null };
  const invite = h(Field, { form, name: "invite", label: t("import.invite"), type: "checkbox" });
  return h(
    FormDialog,
    { title: t("import.title"), look: "import-form", yes: t("import.save"), onSend },
    smallText(t("import.hint")),
    h(Field, { form, name: "file", label: t("import.file"), ...fileProps, onChange: showPreview, onClick: forgetFile }),
    stack(plan && previewOf(plan)),
    plan?.mayInvite && h("div", { class: "choices" }, invite),
    statusText(isWriting && t("import.writing")),
    errorText(form.error),
  );
}

/** Say how many invitations were mailed. Failures get a dialog, because a notification would disappear unread. */
async function reportInvitations({ sent, failed }) {
  const count = t("import.invited", { count: sent });
  if (failed.length === 0) toast(count);
  else await inform(count, smallText(t("import.not_invited", { names: failed.join(", ") })));
}

/** Return the elements of a preview: the problems if there are any, or else the drivers. */
function previewOf({ drivers, problems, notes }) {
  const noteLines = notes.map((note) => smallText(note));
  if (problems.length > 0) {
    const lines = problems.map((problem) => h("p", {}, t("import.problem", problem)));
    return [warningNote(h("div", {}, lines), { role: "alert" }), noteLines];
  }
  const table = h(DataTable, {
    items: drivers,
    label: t("page.drivers"),
    columns: [
      tableColumn("drivers.name", (driver) => twoLines(driver.driver_id, !driver.is_new && t("import.known"))),
      tableColumn("drivers.staff_number", (driver) => driver.staff_number),
      tableColumn("mail.address", (driver) => driver.email, { wide: true }),
      tableColumn("page.cards", (driver) => driver.cards.join(", ")),
      tableColumn("import.groups", (driver) => driver.groups.join(", ")),
    ],
    keyOf: (driver) => driver.driver_id,
    tabindex: 0, // so that the keyboard can scroll the table
  });
  const added = drivers.filter((driver) => driver.is_new).length;
  const totals = h("p", { role: "status" }, t("import.totals", { added, known: drivers.length - added }));
  return [totals, noteLines, table];
}
