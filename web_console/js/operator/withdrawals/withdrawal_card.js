// One statement of withdrawal, as staff see it in the list and on an order's page.

import { NOTE_CHARACTERS_MAX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { toast } from "../../lib/toast.js";
import { warningNotice } from "../widgets/error_notice.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { section } from "../widgets/sections.js";

/** Create the card of a statement. `onResolved` is called after staff have resolved it. */
export function withdrawalCard(withdrawal, shop, onResolved, checkbox = null) {
  const { id, name, email, contract, text, resolved_at: resolvedAt } = withdrawal;
  const mailto = `mailto:${email.split("@").map(encodeURIComponent).join("@")}`;
  const facts = [
    ["Customer", name],
    ["Email", h("a", { href: mailto }, email)],
    ["Contract", contract],
    ["Order", orderLink(withdrawal)],
    ["Items or message", text],
    ["Acknowledged", withdrawal.acknowledged_at && shop.formatDateTime(withdrawal.acknowledged_at)],
    ["Resolved", resolvedAt && `${shop.formatDateTime(resolvedAt)} by ${withdrawal.resolved_by}`],
    ["Note", withdrawal.internal_note],
  ].filter(([, value]) => value);
  const onclick = () => resolve(id, onResolved);
  return section(
    `withdrawal-${id}`,
    "Withdrawal",
    `Received ${shop.formatDateTime(withdrawal.received_at)}, reference ${id}`,
    h(
      "div",
      { class: "card-pad stack" },
      h(
        "dl",
        { class: "facts" },
        facts.map(([label, value]) =>
          h(
            "div",
            {},
            h("dt", {}, label),
            h("dd", { class: "typed wrap-anywhere", dir: "auto" }, value),
          ),
        ),
      ),
      !resolvedAt && warnings(withdrawal),
      checkbox,
    ),
    resolvedAt
      ? h("span", { class: "badge ok" }, "Resolved")
      : h("button", { type: "button", class: "button small", onclick }, "Mark as resolved …"),
  );
}

function orderLink({ order: id, number, email }) {
  if (id) return h("a", { href: `#orders/${encodeURIComponent(id)}` }, String(number ?? id));
  const search = `#orders?${new URLSearchParams({ show: "all", find: email })}`;
  return ["Not found. ", h("a", { href: search }, "Search by email")];
}

function warnings({ order, verified, acknowledgement, mail_problem: problem }) {
  return [
    order &&
      !verified &&
      warningNotice(
        "This may not be the order's customer",
        "The statement has neither the order's email address nor its private link.",
      ),
    problem &&
      (acknowledgement === "failed"
        ? warningNotice(
            "The acknowledgement was not delivered",
            `Reason: ${problem}. If the statement is genuine, confirm its receipt yourself.`,
          )
        : warningNotice("The acknowledgement is delayed", `Reason: ${problem}.`)),
  ];
}

function resolve(id, onResolved) {
  openFormDialog({
    title: "Mark this withdrawal as resolved?",
    description:
      "Cancel or refund the order first, on the order's page. Resolving the withdrawal ends " +
      "its hold, so an order that is still open can then be shipped.",
    fields: [
      new TextField("internal_note", "Note for staff (optional)", {
        lines: 2,
        maxlength: NOTE_CHARACTERS_MAX,
      }),
    ],
    confirmLabel: "Mark as resolved",
    send: async (body, { key }) => {
      const resolved = await api("POST", `/withdrawals/${id}/resolve`, { body, key });
      if (!body.internal_note || body.internal_note === resolved.internal_note) return;
      onResolved();
      const problem = `This withdrawal was already resolved by ${resolved.resolved_by}`;
      throw new ApiError("conflict", `${problem}, so your note was not saved.`);
    },
    done: () => {
      toast("Withdrawal marked as resolved.");
      onResolved();
    },
  });
}
