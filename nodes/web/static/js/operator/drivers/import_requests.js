// Requests that carry out an import of drivers. They only add what is missing, so an import can be repeated.

import { allItems, call, get, query } from "../../core/api.js";
import { contactPath } from "../../core/contacts.js";
import { changeEverywhere, everywhere } from "../../core/everywhere.js";
import { ifVersion } from "../../core/if_unchanged.js";
import { missingError } from "../../core/problems.js";
import { mailInvitation } from "./invite_dialog.js";

/**
 * Write the drivers of a preview to all nodes. Resolves and throws as `changeEverywhere` does. Writes nothing while a
 * node's cards can't be read, because a card keeps the block that it has at any node.
 */
export async function writeDrivers(drivers) {
  const { answers, missing } = await everywhere((node) => allItems("/v1/cards", { node }));
  if (missing.length > 0) throw missingError(missing);
  const unusable = answers.flat().filter((card) => card.status !== "ACCEPTED");
  const statuses = new Map(unusable.map((card) => [card.id_tag, card.status]));
  return changeEverywhere(async (node) => {
    await addContacts(node, drivers); // first, so that a repeated import finds each driver by staff number
    await addCards(node, drivers, statuses);
    await addMemberships(node, drivers);
  });
}

async function addContacts(node, drivers) {
  const contacts = await allItems("/v1/contacts", { node });
  for (const driver of drivers) {
    if (!driver.email && !driver.staff_number) continue;
    const path = contactPath(driver.driver_id, node);
    const contact = contacts.find((known) => known.driver_id === driver.driver_id) ?? (await get(path));
    const lacking = ["email", "staff_number"].filter((member) => driver[member] && !contact[member]);
    const body = Object.fromEntries(lacking.map((member) => [member, driver[member]]));
    if (lacking.length > 0) await call("PATCH", ifVersion(path, contact.version), { body });
  }
}

async function addCards(node, drivers, statuses) {
  const knownCards = await allItems("/v1/cards", { node });
  const holders = new Map(knownCards.map((card) => [card.id_tag, card.driver_id]));
  for (const { driver_id: driverId, cards } of drivers) {
    // The node refuses another driver's card, because of `if_new`. A blocked card of this driver stays blocked.
    for (const tag of cards.filter((card) => holders.get(card) !== driverId)) {
      const path = `/v1/cards/${encodeURIComponent(tag)}${query({ node, if_new: true })}`;
      await call("PUT", path, { body: { driver_id: driverId, status: statuses.get(tag) } });
    }
  }
}

async function addMemberships(node, drivers) {
  const groups = await allItems("/v1/groups", { node });
  for (const name of new Set(drivers.flatMap((driver) => driver.groups))) {
    const group = groups.find((known) => known.name === name) ?? { version: 0, drivers: [] };
    const listed = drivers.filter((driver) => driver.groups.includes(name)).map((driver) => driver.driver_id);
    const members = [...new Set([...group.drivers, ...listed])];
    if (members.length > group.drivers.length)
      await call("PUT", ifVersion(`/v1/groups/${node}.${name}`, group.version), { body: { drivers: members } });
  }
}

/**
 * Mail an invitation to each driver who has an address, isn't blocked and hasn't signed in. Resolves to
 * `{sent, failed}`: the number of mails, and the names whose mail has failed. One bad address doesn't stop the others.
 */
export async function mailInvitations(drivers) {
  const accounts = await allItems("/v1/drivers", {});
  const needsNoLink = (account) => account.blocked || account.devices.some((device) => device.signed_in_ms !== null);
  const skipped = new Set(accounts.filter(needsNoLink).map(({ id }) => id));
  const invited = drivers.filter((driver) => driver.email && !skipped.has(driver.driver_id));
  const failed = [];
  for (const { driver_id: name } of invited) await mailInvitation(name).catch(() => failed.push(name));
  return { sent: invited.length - failed.length, failed };
}
