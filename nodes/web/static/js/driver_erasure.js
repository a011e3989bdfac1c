// The part of a driver's page that exports and erases their data, and shows how far each server is.

import { call, get, query } from "./api.js";
import { confirm } from "./dialog.js";
import { h, setChildren } from "./dom.js";
import { exportButton } from "./driver_export.js";
import { date } from "./drivers_texts.js";
import { addTexts, t } from "./i18n.js";
import { identity } from "./identity.js";
import { dataTable, poll, section, tag } from "./page_parts.js";
import { explain } from "./problems.js";
import { toast } from "./toast.js";

const POLL_MS = 3_000;

addTexts({
  en: {
    "erase.title": "Personal data",
    "erase.help": "The export is one file with all that the servers hold about this driver.",
    "erase.export": "Export data",
    "erase.erase": "Erase driver",
    "erase.ask": "Erase {name} at all servers? This can't be undone.",
    "erase.ask_some": "Erase {name} at {nodes}? This can't be undone.",
    "erase.what_access": "Cards and devices stop working, and reservations are cancelled. A running charge goes on to its end.",
    "erase.what_bills": "Bills keep their amounts, but no longer say whose they are. Signed meter values are deleted. Collect what is owed, and export, first.",
    "erase.what_remains": "Archives, backups, logs and the points file are not changed.",
    "erase.begun": "This driver is being erased. “Personal data” below shows how far each server is.",
    "erase.finished": "This driver has been erased.",
    "erase.progress": "Erasure by server",
    "erase.server": "Server",
    "erase.state": "Erasure",
    "erase.details": "Details",
    "erase.is_done": "Done",
    "erase.nearly": "Nearly done",
    "erase.to_come": "Pending",
    "erase.not_asked": "Not asked",
    "erase.done": "Erased on {date}.",
    "erase.working": "Erasing now.",
    "erase.not-received": "It hasn't got the request yet. If this lasts, erase again.",
    "erase.unreachable": "It doesn't answer. If it hasn't erased yet, it does when it is back.",
    "erase.too-old": "Its version can't erase. It does once it is upgraded.",
    "erase.not-asked": "The operator's token wasn't for this server.",
    "erase.charge": "It waits for the end of a charge.",
    "erase.reservation": "It waits for the end of a reservation that can no longer be cancelled.",
    "erase.trip": "It waits for another server's answer about a trip.",
    "erase.stations": "It keeps only the cards' numbers, until these stations have dropped them: {stations}. Delete a station that will not connect again.",
    "erase.error": "It has failed and is tried again. See the server's log.",
  },
  "pt-BR": {
    "erase.title": "Dados pessoais",
    "erase.help": "A exportação é um arquivo com tudo o que os servidores guardam sobre este motorista.",
    "erase.export": "Exportar dados",
    "erase.erase": "Excluir motorista",
    "erase.ask": "Excluir {name} de todos os servidores? Não é possível desfazer.",
    "erase.ask_some": "Excluir {name} de {nodes}? Não é possível desfazer.",
    "erase.what_access": "Os cartões e aparelhos deixam de funcionar e as reservas são canceladas. Uma recarga em andamento continua até o fim.",
    "erase.what_bills": "As contas mantêm os valores, mas não dizem mais de quem são. As leituras assinadas são apagadas. Antes, cobre o que for devido e exporte os dados.",
    "erase.what_remains": "Arquivos de histórico, backups, logs e o arquivo de pontos não são alterados.",
    "erase.begun": "Este motorista está sendo excluído. Veja o andamento de cada servidor abaixo, em “Dados pessoais”.",
    "erase.finished": "Este motorista foi excluído.",
    "erase.progress": "Exclusão por servidor",
    "erase.server": "Servidor",
    "erase.state": "Exclusão",
    "erase.details": "Detalhes",
    "erase.is_done": "Concluída",
    "erase.nearly": "Quase pronta",
    "erase.to_come": "Pendente",
    "erase.not_asked": "Não solicitada",
    "erase.done": "Excluído em {date}.",
    "erase.working": "Excluindo agora.",
    "erase.not-received": "Ainda não recebeu o pedido. Se continuar assim, exclua de novo.",
    "erase.unreachable": "Não responde. Se ainda não excluiu, exclui quando voltar.",
    "erase.too-old": "Esta versão não faz exclusões. A exclusão é feita depois da atualização.",
    "erase.not-asked": "O token do operador não valia para este servidor.",
    "erase.charge": "Aguarda o fim de uma recarga.",
    "erase.reservation": "Aguarda o fim de uma reserva que não pode mais ser cancelada.",
    "erase.trip": "Aguarda a resposta de outro servidor sobre uma viagem.",
    "erase.stations": "Guarda só os números dos cartões, até que estas estações os removam: {stations}. Exclua uma estação que não vai mais se conectar.",
    "erase.error": "Falhou e será tentada de novo. Veja o log do servidor.",
  },
});

function stateOf({ state, waits_for }) {
  if (state === "done") return tag(t("erase.is_done"), "good");
  if (state === "waiting" && waits_for.join() === "stations") return tag(t("erase.nearly"), "warn");
  return state === "not-asked" ? tag(t("erase.not_asked")) : tag(t("erase.to_come"), "warn");
}

function detailsOf({ state, waits_for, stations, done_ms }) {
  const values = { stations: stations.join(", "), date: date(done_ms ?? 0) };
  return (state === "waiting" ? waits_for : [state]).map((word) => t(`erase.${word}`, values)).join(" ");
}

/** Return what to say of a name's erasure, or null. `isKnown`: a server has such a driver, who may be a new one. */
export function erasureText(nodes, isKnown) {
  const isAtWork = nodes.some(({ state, waits_for }) => ["working", "waiting"].includes(state) && waits_for.join() !== "stations");
  if (nodes.every(({ asked_ms }) => asked_ms === null) || (isKnown && !isAtWork)) return null;
  return t(nodes.every(({ state }) => ["done", "not-asked"].includes(state)) ? "erase.finished" : "erase.begun");
}

/** Fill `root`. `onChange(nodes)` gets each new state of the erasure; `onAsked()` follows the button's. Returns a function that ends the polling. */
export function dataSection(root, name, onChange, onAsked) {
  let shown = null;
  const table = dataTable({
    label: t("erase.progress"),
    columns: [
      { label: t("erase.server"), cell: ({ node }) => node },
      { label: t("erase.state"), cell: stateOf },
      { label: t("erase.details"), wide: true, cell: detailsOf },
    ],
    key: ({ node }) => node,
  });
  const progress = h("div", { hidden: true }, table.element);

  async function show({ nodes }) {
    progress.hidden = nodes.every(({ asked_ms }) => asked_ms === null);
    table.show(nodes);
    if (JSON.stringify(nodes) !== JSON.stringify(shown)) await onChange((shown = nodes));
  }

  async function erase() {
    const question = identity.nodes === null ? t("erase.ask", { name }) : t("erase.ask_some", { name, nodes: identity.nodes.join(", ") });
    const what = h("ul", { class: "stack" }, ["access", "bills", "remains"].map((each) => h("li", {}, t(`erase.what_${each}`))));
    if (!(await confirm(question, t("erase.erase"), t("cancel"), what, "danger"))) return;
    try {
      await show((await call("POST", "/v1/erasures", { body: { driver_id: name } })).data);
      onAsked();
    } catch (error) {
      toast(error.kind === "forbidden" ? t("drivers.old_token") : explain(error), "bad");
    }
  }

  const actions = [exportButton(() => name, t("erase.export")), h("button", { type: "button", class: "danger", onclick: erase }, t("erase.erase"))];
  setChildren(root, section(t("erase.title"), { actions }, h("p", { class: "soft" }, t("erase.help")), progress));
  return poll(() => get(`/v1/erasures${query({ driver_id: name })}`).then(show, () => show({ nodes: shown ?? [] })), POLL_MS); // the page's own note says what fails
}
