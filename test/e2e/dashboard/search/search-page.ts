/** The search page in Chromium, as tests and the benchmark use it. */
import type { Browser, Locator, Page } from "playwright-core";

import { openPage, untilLoaded, type WatchedPage } from "../browser.js";

export class SearchPage {
  readonly watched: WatchedPage;
  readonly page: Page;

  constructor(watched: WatchedPage) {
    this.watched = watched;
    this.page = watched.page;
  }

  /** @param view The parts of the address. */
  static async open(
    browser: Browser,
    url: string,
    view: Readonly<Record<string, string>> = {},
    options: Parameters<Browser["newPage"]>[0] = {},
  ): Promise<SearchPage> {
    const all = { viewport: { width: 1440, height: 900 }, timezoneId: "UTC", ...options };
    const address = `${url}/_ui/#${new URLSearchParams(view).toString()}`;
    const opened = new SearchPage(await openPage(browser, address, all));
    await opened.settle();
    return opened;
  }

  /** One response can start the next request, so the page must stay idle for some frames. */
  async settle(): Promise<void> {
    await this.page.evaluate(async () => {
      for (let idleCount = 0; idleCount < 4;) {
        await new Promise(requestAnimationFrame);
        idleCount = document.querySelector("[aria-busy=true]") === null ? idleCount + 1 : 0;
      }
    });
    await untilLoaded(this.page);
  }

  get query(): Locator {
    return this.page.getByLabel("Query", { exact: true });
  }

  async search(text: string): Promise<void> {
    await this.query.fill(text);
    await this.query.press("Enter");
    await this.settle();
  }

  async click(name: string | RegExp, within: Locator | Page = this.page): Promise<void> {
    await within.getByRole("button", { name, exact: true }).first().click();
    await this.settle();
  }

  texts(selector: string): Promise<string[]> {
    return this.page.locator(selector).allTextContents();
  }

  async text(selector: string): Promise<string> {
    return (await this.texts(selector)).join("\n");
  }

  /** Returns the numbers in the texts of some elements. */
  async numbers(selector: string): Promise<number[]> {
    const digits = (await this.text(selector)).match(/\d[\d,]*/g) ?? [];
    return digits.map((one) => Number(one.replaceAll(",", "")));
  }

  part(name: string): string | null {
    return new URLSearchParams(new URL(this.page.url()).hash.slice(1)).get(name);
  }

  /** Scrolls until the list ends, and returns the number of its lines. */
  async scrollToEnd(): Promise<number> {
    // Playwright would need seconds to find a role among thousands of lines.
    const more = this.page.locator("section .end button");
    while ((await more.count()) > 0) {
      await this.page.evaluate(() => {
        scrollTo(0, document.body.scrollHeight);
      });
      await this.settle();
    }
    return this.page.locator("section .line").count();
  }

  /** @param shares Of the width of the histogram. */
  async drag(...shares: readonly [from: number, to: number]): Promise<void> {
    const { x = 0, y = 0, width = 0 } = (await this.page.locator(".u-over").boundingBox()) ?? {};
    const { mouse } = this.page;
    await mouse.move(x + shares[0] * width, y + 20);
    await mouse.down();
    await mouse.move(x + shares[1] * width, y + 20, { steps: 5 });
    await mouse.up();
    await this.settle();
  }

  async download(format: "CSV" | "NDJSON"): Promise<string> {
    const started = this.page.waitForEvent("download");
    await this.click(`Download ${format}`);
    const stream = await (await started).createReadStream();
    return Buffer.concat(await stream.toArray()).toString();
  }
}
