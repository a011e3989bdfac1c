// The button that downloads all data of a driver, for the operator and for the driver.

import { get, query } from "./api.js";
import { h } from "./dom.js";
import { addTexts, t } from "./i18n.js";
import { icon } from "./icons.js";
import { explain } from "./problems.js";
import { toast } from "./toast.js";

const TIMEOUT_MS = 900_000; // nodes search years of history

addTexts({
  en: {
    "export.mine": "Download all my data",
    "export.incomplete": "The file lacks the data of {nodes}, which didn't answer. Download it again later.",
  },
  "pt-BR": {
    "export.mine": "Baixar todos os meus dados",
    "export.incomplete": "Faltam no arquivo os dados de {nodes}, sem resposta. Baixe de novo mais tarde.",
  },
});

/** Return the button; `whose()` returns the driver's name. */
export function exportButton(whose, label) {
  async function download() {
    button.disabled = true;
    try {
      const data = await get(`/v1/driver-data${query({ driver_id: whose() })}`, { timeoutMs: TIMEOUT_MS });
      const file = new Blob([JSON.stringify(data, null, 2)], { type: "application/json" });
      const link = h("a", { href: URL.createObjectURL(file), download: `recarga-${data.driver_id}.json` });
      link.click();
      setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
      if (data.missing.length > 0) toast(t("export.incomplete", { nodes: data.missing.map(({ node }) => node).join(", ") }), "bad");
    } catch (error) {
      toast(explain(error), "bad");
    } finally {
      button.disabled = false;
    }
  }

  const button = h("button", { type: "button", onclick: download }, icon("download"), label);
  return button;
}
