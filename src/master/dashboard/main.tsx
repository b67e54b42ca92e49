/** Entry point of the web dashboard, which runs in the browser. */
import { render } from "preact";

import { App } from "./app.js";

render(<App />, document.body);
