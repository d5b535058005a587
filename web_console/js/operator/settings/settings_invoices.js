// The section of the Settings view for invoices: their numbers, their timing and their notes.

import {
  FIRST_COUNT_MAX,
  INVOICE_YEARS_MAX,
  PREFIX_CHARACTERS_MAX,
} from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { toast } from "../../lib/toast.js";
import { showReadErrorIn, warningNotice } from "../widgets/error_notice.js";
import { fieldRow, integerField, SelectField } from "../widgets/fields.js";
import { CheckboxField, openFormDialog, TextField } from "../widgets/form_dialog.js";
import { attempt } from "../widgets/requests.js";
import { canEmailCustomers } from "../widgets/shop.js";

export function invoicesSection({ shop, account }) {
  const series = new SeriesPanel(shop);
  const invoiceAt = new SelectField(
    "invoice_at",
    "Write the invoice",
    [
      ["payment", "At payment, or at shipment if earlier"],
      ["shipment", "At shipment"],
    ],
    {
      hint:
        "Only an invoice that is written at shipment states the date of supply. Pre-orders are " +
        "invoiced at payment in either case.",
    },
  );
  const note = new TextField("invoice_note", "Note on every invoice", {
    lines: 2,
    hint: "For example: “Registered in Leipzig, HRB 12345. Managing director: Ada Weber.”",
  });
  const untaxedNote = new TextField("untaxed_note", "Reason for charging no tax", {
    lines: 2,
    hint:
      "Printed for places where you charge no tax. For example: “Exempt from VAT as a small " +
      "business.” or “Exempt from VAT as an export.” Ask your accountant for the wording.",
  });
  const exemptNote = new TextField("exempt_note", "Reason for untaxed items", {
    lines: 2,
    hint: "Printed instead for places where you charge tax, if an item or the shipping has none.",
  });
  const years = integerField("invoice_years", "Keep deleted customers on invoices for", {
    min: 1,
    max: INVOICE_YEARS_MAX,
    unit: "years",
    hint: "Counted from the end of the invoice's year. Their name and address are then erased.",
    missing: "Enter a whole number.",
  });
  const mailHint = document.createTextNode("");
  const mail = new CheckboxField("mail_invoices", "Email invoices and credit notes to customers", {
    hint: mailHint,
  });
  const fields = [invoiceAt, mail, note, untaxedNote, exemptNote, years];
  let canEmail = false;
  let isOn = false;

  function drawMail() {
    const lacksMail = shop.info?.mail === false && !canEmail;
    mail.input.disabled = lacksMail && !isOn;
    const advice = "Ask whoever runs your server to connect a mail server.";
    setText(mailHint, lacksMail ? `Your shop cannot send email yet. ${advice}` : "");
  }

  async function checkMail() {
    canEmail = await canEmailCustomers({ shop, account });
    drawMail();
  }

  return {
    description: "Changes apply to future invoices. One that has its number never changes.",
    fields,
    content: [series.element, fields.map(({ element }) => element)],
    opened: () => Promise.all([series.load(), checkMail()]),
    update(saved) {
      isOn = saved.mail_invoices;
      drawMail();
    },
  };
}

/** The series of invoice numbers. A new one starts at once, without the form's Save button. */
class SeriesPanel {
  element = h("div", { class: "stack-s wrap-anywhere" });
  #wasRestored = false;

  constructor(shop) {
    this.shop = shop;
  }

  async load() {
    await attempt(async () => {
      const list = await api("GET", "/invoice-series");
      this.#wasRestored = Boolean(list.was_restored);
      this.#show(list);
    }, showReadErrorIn(this.element));
  }

  #show({ series, next_number: next }) {
    const isFirst = next === null;
    const start = h(
      "button",
      { type: "button", class: "button small", onclick: () => this.#confirmStart() },
      isFirst ? "Start a series …" : "Start a new series …",
    );
    if (isFirst) {
      const text =
        "Invoices are not stored, and have their orders' numbers, until you start a series. " +
        "First save the settings below, and check your shop details.";
      setChildren(this.element, warningNotice("This shop keeps no books yet", text, start));
      return;
    }
    const used = series.filter(({ first, last }) => last >= first);
    setChildren(
      this.element,
      h("div", { class: "row between" }, h("p", {}, "Next number: ", h("strong", {}, next)), start),
      used.toReversed().map((each) => h("p", { class: "hint" }, this.#describe(each))),
    );
  }

  #describe({ prefix, first, last, started_at: startedAt, after_restore: afterRestore }) {
    const numbers = last > first ? `${prefix}${first} to ${prefix}${last}` : `${prefix}${first}`;
    const reason = afterRestore ? ", started after a restore or a clock error" : "";
    return `Used since ${this.shop.formatDate(startedAt)}: ${numbers}${reason}.`;
  }

  /** The server refuses a prefix that it knows, but a restore may have lost a whole series. */
  #confirmStart() {
    if (!this.#wasRestored) {
      this.#start();
      return;
    }
    openFormDialog({
      title: "Do you have a prefix that was never used?",
      description:
        "This shop was restored, so it may have forgotten a series. If you use that prefix " +
        "again, two invoices get the same number. Check your mailbox or your accounts first.",
      confirmLabel: "Yes, continue",
      send: () => null,
      done: () => this.#start(),
    });
  }

  #start() {
    const preview = h("p", { role: "status", class: "wrap-anywhere" });
    const showPreview = () => {
      const number = first.value && `${prefix.value ?? ""}${first.value}`;
      setChildren(preview, number && ["The next document gets ", h("strong", {}, number), "."]);
    };
    const prefix = new TextField("prefix", "Prefix", {
      hint: "Such as R- or 2027/. Each prefix can be used only once.",
      maxlength: PREFIX_CHARACTERS_MAX,
      spellcheck: "false",
      oninput: showPreview,
    });
    const first = integerField("first", "First number", {
      min: 1,
      max: FIRST_COUNT_MAX,
      value: "1",
      missing: "Enter a whole number.",
      oninput: showPreview,
    });
    showPreview();
    openFormDialog({
      title: "Start a series of invoice numbers",
      description:
        "To continue your old shop's numbers, enter its prefix and the number after its last " +
        "one. This cannot be undone.",
      fields: [prefix, first],
      content: [fieldRow(prefix, first), preview],
      confirmLabel: "Start series",
      send: (values, { key }) =>
        api("POST", "/invoice-series", { body: { ...values, prefix: values.prefix ?? "" }, key }),
      done: (list) => {
        this.#show(list);
        this.element.querySelector("button").focus();
        toast(`The next number is ${list.next_number}.`);
      },
    });
  }
}
