// The company of each of the user's nodes, as receipts name it.

import { h } from "preact";
import { call, get, query } from "../../core/api.js";
import { everywhere } from "../../core/everywhere.js";
import { t } from "../../core/i18n.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { toast } from "../../core/toast.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { askForFields } from "../../core/ui/dialog.js";
import { actionButton, softText } from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { Section, twoLines } from "../../core/ui/page_parts.js";
import { useNodes } from "../parts/nodes.js";

const pathAt = (node) => `/v1/company${query({ node })}`;

/** The section. The sites' note on the same page names the nodes that are missing. */
export function CompanySection() {
  const { data, state } = useRead("companies", () => everywhere(async (node) => [node, await get(pathAt(node))]));
  const companies = new Map(data?.answers);
  const nodes = useNodes().own.map(({ id }) => ({ id, company: companies.get(id) }));
  const nameOf = ({ company }) => (company ? twoLines(company.name ?? t("points.no_company"), company.address) : "–");
  function renameButton({ id, company }) {
    const props = { disabled: !company, "aria-label": t("points.rename_of", { node: id }) };
    return actionButton(t("points.rename"), () => rename(id, company), props);
  }
  const table = h(DataTable, {
    label: t("points.company"),
    items: state === "loading" ? [] : nodes,
    state,
    columns: [
      tableColumn("operator.node", ({ id }) => id),
      tableColumn("new.name", nameOf, { wide: true }),
      tableColumn("receipt.tax_number", ({ company }) => company?.tax_number),
      { label: "", cell: renameButton },
    ],
  });
  return h(Section, { title: t("points.company") }, softText(t("points.company_help")), table);
}

async function rename(node, company) {
  const field = (name, label, maxlength) => ({ id: `company-${name}`, label, value: company[name], maxlength });
  const fields = {
    name: field("name", t("new.name"), 200),
    address: field("address", t("new.address"), 300),
    tax_number: field("tax_number", t("receipt.tax_number"), 60),
  };
  const save = (body) => call("PUT", ifVersion(pathAt(node), company.version), { body });
  if (await askForFields(t("points.rename_of", { node }), t("points.company_file"), fields, t("points.save"), save))
    toast(t("points.renamed"));
}
