// A site's card: its limit, how it shares its power, and the buttons that change it.

import { h } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { address } from "../../core/address.js";
import { readLimit } from "../../core/amounts.js";
import { call } from "../../core/api.js";
import { duration, joinFacts, joinWords, power, windowText } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { explain, toastError } from "../../core/problems.js";
import { refreshSoon } from "../../core/responses.js";
import { now } from "../../core/server_time.js";
import { toast } from "../../core/toast.js";
import { askForFields, confirm } from "../../core/ui/dialog.js";
import { actionButton, buttonLink, buttonRow, errorText, linkButton, smallText } from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { zoneOf } from "../../core/zones.js";
import { checkSite } from "./site_check.js";
import { amperes, PowerProblems, PowerShares, readPower } from "./site_power.js";

const POLL_MS = 2_000;
const LIMIT_NAME = "operator"; // a grid limit replaces that of the same name, and no other
const LIMIT_MINUTES = [15, 30, 60, 120, 240, 480, 1440];

const hasLimit = (site) => site.limit_a !== null || site.limit_w !== null;

/** The card. `onGone()` is called when the site has been deleted. */
export function SiteCard({ site, onEdit, onGone }) {
  const { data: state, error } = useRead(hasLimit(site) && ["power", site.id], () => readPower(site.id), POLL_MS);
  const lowerButton = useRef(null);
  const reason = useRef(undefined);
  const isGone = error?.kind === "unknown-site";
  useLayoutEffect(() => {
    if (isGone) onGone();
  }, [isGone]);
  useLayoutEffect(() => {
    if (reason.current !== undefined) refreshSoon(); // somebody else may have set a limit
    reason.current = state?.reason;
  }, [state?.reason]);

  const limits = h(GridLimits, { site, onLifted: () => lowerButton.current?.focus() });
  return h(
    "article",
    { class: "card site body" },
    h("div", {}, h("h3", {}, site.name), smallText(factsOf(site))),
    hasLimit(site) && [
      errorText(error && !isGone && `${explain(error)} ${t("site.stale")}`),
      h(PowerProblems, { state }),
      h(PowerShares, { site, state }, limits),
    ],
    buttonRow(
      buttonLink(address("reservations", null, { site: site.id }), t("page.reservations")),
      hasLimit(site) && actionButton(t("site.lower"), () => askForLimit(site), { ref: lowerButton }),
      hasLimit(site) && actionButton(t("check.title"), () => checkSite(site)),
      actionButton(t("site.change"), () => onEdit(site)),
      actionButton(t("station.delete"), () => remove(site, onGone).catch(toastError)),
    ),
  );
}

function factsOf(site) {
  const scheduler = tOrNull(`scheduler.${site.scheduler}`) ?? site.scheduler;
  return joinFacts([
    site.limit_a !== null && `${amperes(site.limit_a)} (${site.voltage_v} V)`,
    site.limit_w !== null && power(site.limit_w),
    hasLimit(site) ? scheduler : t("site.no_limit", { n: site.points.length }),
    site.id,
  ]);
}

/** The temporary limits that haven't ended, each with a button that lifts it. */
function GridLimits({ site, onLifted }) {
  async function lift(name, version) {
    if (name !== LIMIT_NAME && !(await confirm(t("site.lift_ask", { name }), t("site.lift")))) return;
    await call("DELETE", ifVersion(`/v1/sites/${site.id}/limits/${name}`, version)).then(onLifted, toastError);
  }
  function row({ name, version, limit_w: limitW, limit_a: limitA, start_ms: startMs, end_ms: endMs }) {
    const amount = [limitW !== null && power(limitW), limitA !== null && amperes(limitA)].filter(Boolean).join(", ");
    const when = windowText(startMs, endMs, zoneOf(site));
    const text = joinWords([t("site.lowered", { amount, when }), name !== LIMIT_NAME && `(${name})`]);
    const button = linkButton(t("site.lift"), () => lift(name, version), {
      "aria-label": `${t("site.lift")}: ${text}`,
    });
    return h("li", { key: name, class: "small" }, h("span", {}, text), button);
  }
  return h("ul", { class: "unassigned" }, site.grid_limits.filter(({ end_ms: endMs }) => endMs > now()).map(row));
}

function askForLimit(site) {
  const lengths = LIMIT_MINUTES.map((minutes) => [minutes, duration(minutes * 60_000)]);
  const fields = {
    limit_w: {
      id: "limit-kw",
      label: t("site.limit_w"),
      check: (text) => readLimit(text, "limit_w"),
      inputmode: "decimal",
    },
    end: { id: "limit-length", label: t("booking.length"), options: lengths, value: 60 },
  };
  function save({ limit_w: limitW, end: minutes }) {
    const body = { limit_w: limitW, end_ms: Math.round(now()) + minutes * 60_000 };
    const seen = site.grid_limits.find((limit) => limit.name === LIMIT_NAME && limit.end_ms > now());
    return call("PUT", ifVersion(`/v1/sites/${site.id}/limits/${LIMIT_NAME}`, seen?.version), { body });
  }
  return askForFields(t("site.lower"), t("site.lower_hint"), fields, t("save"), save);
}

async function remove(site, onGone) {
  const question = t(hasLimit(site) ? "site.delete_ask" : "site.delete_line_ask", { name: site.name });
  if (!(await confirm(question, t("station.delete")))) return;
  await call("DELETE", ifVersion(`/v1/sites/${site.id}`, site.version));
  toast(t("site.deleted", { name: site.name }));
  onGone();
}
