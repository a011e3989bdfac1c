// Limits an operator's page to one company: the nodes whose points have the same company name, or else one node.

import { h } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../core/i18n.js";
import { companyOf } from "../../core/point_store.js";
import { labelled, optionsOf } from "../../core/ui/elements.js";
import { keepOwn, recallOwn } from "../../core/user_data.js";
import { useNodes } from "./nodes.js";

/**
 * Return `{name, nodes, query, choice}`: the chosen company, the ids of its nodes, the API's filter for them, and a select
 * if the user manages several companies. `wanted`: a company's name; empty for all, if the page `hasAll`. The default is
 * the last choice, or else the company of the node that responds.
 */
export function useCompany({ wanted = recallOwn("company", null), hasAll = true } = {}) {
  const [chosen, setChosen] = useState(wanted);
  const { own } = useNodes();
  const names = [...new Set(own.map(({ id }) => companyOf(id)))];
  const hasChoice = names.length > 1;
  const isAll = !hasChoice || (hasAll && chosen === "");
  const defaultName = () => companyOf((own.find(({ self }) => self) ?? own[0]).id);
  const name = isAll ? "" : names.includes(chosen) ? chosen : defaultName();
  const nodes = own.map(({ id }) => id).filter((id) => isAll || companyOf(id) === name);

  function onChange({ target }) {
    keepOwn("company", target.value);
    setChosen(target.value);
  }
  const options = [...names.map((each) => [each, each]), ...(hasAll ? [["", t("company.all")]] : [])];
  const select = h("select", { name: "company", value: name, onChange }, optionsOf(options));
  const choice = hasChoice && h("div", { class: "company-filter" }, labelled(t("filter.node"), select));
  return { name, nodes, query: isAll ? {} : { among: String(nodes) }, choice };
}
