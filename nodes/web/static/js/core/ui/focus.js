// Keeps the keyboard's focus near the user's last action.

/**
 * Start to move the focus to the nearest surrounding element when the focused element disappears. Browsers would move it
 * to the page's body, and a user of the keyboard or of a screen reader would have to begin at the top.
 */
export function keepFocus(app) {
  let pagePath = []; // the last focused element outside dialogs, and its ancestors
  let dialogPath = []; // the same within a dialog, if the focus has been there since
  app.addEventListener("focusin", (event) => {
    const path = event.composedPath();
    const dialog = event.target.closest("dialog");
    dialogPath = path.slice(0, path.indexOf(dialog) + 1);
    if (dialog === null) pagePath = path.slice(0, path.indexOf(app));
  });
  function restore() {
    if (!hasVanished(document.activeElement)) return;
    const path = [...dialogPath, ...pagePath];
    const nearest = path.find((element) => !hasVanished(element));
    if (nearest === undefined || nearest === path[0]) return;
    if (!nearest.hasAttribute("tabindex") && nearest.tabIndex < 0) {
      nearest.tabIndex = -1;
      nearest.dataset.holdsFocus = "";
    }
    nearest.focus({ preventScroll: true });
  }
  new MutationObserver(restore).observe(app, {
    subtree: true,
    childList: true,
    attributeFilter: ["hidden", "disabled"],
  });
  // Browsers report nothing about an invalid input that can't get the focus.
  app.addEventListener("invalid", ({ target }) => target.closest("details")?.setAttribute("open", ""), true);
}

const hasVanished = (element) =>
  element === document.body || !element.isConnected || element.closest("[hidden], :disabled") !== null;
