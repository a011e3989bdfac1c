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
  // Only points tell a company's name, so a node without points counts as the responding node's company.
  const isAtHome = (node) => !node.is_other_company;
  const home = own.find((node) => isAtHome(node) && node.points > 0) ?? own[0]; // the responding node is listed first
  const nameOf = (node) => companyOf(node.points === 0 && isAtHome(node) ? home.id : node.id);
  const names = [...new Set(own.map(nameOf))];
  const hasChoice = names.length > 1;
  const isAll = !hasChoice || (hasAll && chosen === "");
  const name = isAll ? "" : names.includes(chosen) ? chosen : nameOf(home);
  const nodes = own.filter((node) => isAll || nameOf(node) === name).map(({ id }) => id);

  function onChange({ target }) {
    keepOwn("company", target.value);
    setChosen(target.value);
  }
  const options = [...names.map((each) => [each, each]), ...(hasAll ? [["", t("company.all")]] : [])];
  const select = h("select", { name: "company", value: name, onChange }, optionsOf(options));
  const choice = hasChoice && h("div", { class: "company-filter" }, labelled(t("filter.node"), select));
  return { name, nodes, query: isAll ? {} : { among: String(nodes) }, choice };
}
