/** Entry point of the search page, which runs in the browser as a client of the REST API. */
import { render } from "preact";

import { App } from "./app.js";

render(<App />, document.body);
