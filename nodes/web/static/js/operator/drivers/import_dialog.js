// Dialog that imports drivers from a table: choose a file, check the preview, import.

import { call, get } from "../../core/api.js";
import { contactPath } from "../../core/contacts.js";
import { askWithForm, inform } from "../../core/dialog.js";
import { errorText, h, setChildren, setText, smallText, statusText } from "../../core/dom.js";
import { partlyText } from "../../core/everywhere.js";
import { formField } from "../../core/form_field.js";
import { t } from "../../core/i18n.js";
import { warningNote } from "../../core/icons.js";
import { addStyles } from "../../core/lazy_view.js";
import { dataTable, tableColumn, twoLines } from "../../core/page_parts.js";
import { toast } from "../../core/toast.js";
import { explainForDrivers } from "./driver_name.js";
import { mailInvitations, writeDrivers } from "./import_requests.js";

await addStyles("drivers.css");

const FILE_BYTES_MAX = 65_536; // the nodes' limit for a request's body

/** Show the dialog. Resolves when it is closed. */
export function importDrivers() {
  let plan = null; // the node's preview of the chosen file
  const file = formField({
    id: "import-file",
    label: t("import.file"),
    type: "file",
    accept: ".csv,.tsv,.txt,.xlsx",
    onchange: showPreview,
    onclick: forgetFile,
  });
  const preview = h("div", { class: "stack" });
  const invite = formField({ id: "import-invite", label: t("import.invite"), type: "checkbox" });
  const mailChoice = h("div", { class: "choices", hidden: true }, invite.element);
  const progress = statusText();
  const error = errorText();

  /** Empty the input, because a browser reports no change if the user corrects a file and chooses it again. */
  function forgetFile() {
    file.fill("");
    plan = null;
    mailChoice.hidden = true;
    setChildren(preview);
    setText(error, "");
  }

  async function showPreview() {
    const [chosen] = file.input.files;
    plan = null;
    if (chosen === undefined) return;
    if (chosen.size > FILE_BYTES_MAX) return file.refuse(t("import.too_large"));
    try {
      const { data } = await call("POST", "/v1/driver-imports/preview", { body: chosen });
      const addressee = data.drivers.find((driver) => driver.email);
      const hasMail = addressee !== undefined && (await get(contactPath(addressee.driver_id))).has_mail;
      if (chosen !== file.input.files[0]) return; // another file was chosen meanwhile
      plan = data;
      mailChoice.hidden = !hasMail || plan.problems.length > 0;
      setChildren(preview, previewOf(plan));
    } catch (failure) {
      file.refuse(explainForDrivers(failure));
    }
  }

  async function save() {
    if (plan === null || plan.problems.length > 0) {
      file.refuse(t(plan === null ? "import.choose" : "import.correct"));
      file.reveal();
      return null;
    }
    const { drivers } = plan;
    const invites = !mailChoice.hidden && invite.input.checked;
    setText(error, "");
    setText(progress, t("import.writing"));
    try {
      const result = await writeDrivers(drivers);
      if (result.missing.length > 0) {
        report(partlyText(result));
        return null;
      }
      toast(t("import.done", { count: drivers.length }));
      if (invites) await reportInvitations(await mailInvitations(drivers));
      return true;
    } catch (failure) {
      report(`${explainForDrivers(failure)} ${t("import.interrupted")}`);
      return null;
    } finally {
      setText(progress, "");
    }
  }

  function report(failure) {
    if (error.isConnected) setText(error, failure);
    else toast(failure, "bad"); // the dialog was closed meanwhile
  }

  const content = [smallText(t("import.hint")), file.element, preview, mailChoice, progress, error];
  return askWithForm(t("import.title"), content, t("import.save"), save, "import-form");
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
  const table = dataTable({
    label: t("page.drivers"),
    columns: [
      tableColumn("drivers.name", (driver) => twoLines(driver.driver_id, !driver.is_new && t("import.known"))),
      tableColumn("drivers.staff_number", (driver) => driver.staff_number),
      tableColumn("mail.address", (driver) => driver.email, { wide: true }),
      tableColumn("page.cards", (driver) => driver.cards.join(", ")),
      tableColumn("import.groups", (driver) => driver.groups.join(", ")),
    ],
    key: (driver) => driver.driver_id,
  });
  table.show(drivers);
  table.element.tabIndex = 0; // so that the keyboard can scroll the table
  const added = drivers.filter((driver) => driver.is_new).length;
  const totals = h("p", { role: "status" }, t("import.totals", { added, known: drivers.length - added }));
  return [totals, noteLines, table.element];
}
