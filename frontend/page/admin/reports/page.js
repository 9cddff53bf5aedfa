//! The Reports section: the tabs that lead to the sales of a period and to the stock of a day.

import { h, setAttr } from "../../shared/dom.js";
import { blank, link, titleBar } from "../ui/widgets.js";
import { salesReport } from "./sales.js";
import { stockReport } from "./stock.js";

const REPORTS = [
  { id: "", path: "reports", name: "Sales", render: salesReport },
  { id: "stock", path: "reports/stock", name: "Stock on a day", render: stockReport },
];

/** @type {(page: import("../page-types.js").Page, id?: string) => HTMLElement[]} */
export function reportsPage(page, id = "") {
  const report = REPORTS.find((one) => one.id === id);
  const tabs = h("div", { class: "report-tabs", role: "navigation", "aria-label": "Reports" }, REPORTS.map((one) => {
    const tab = link(one.name, one.path);
    setAttr(tab, "aria-current", one === report && "page");
    return tab;
  }));
  return [titleBar(page.title("Reports"), tabs), report ? h("div", { class: "card report" }, report.render(page)) : blank("There is no such report.")];
}
