/** A part of a page, with its title and the command that shows the same in a terminal. */
import { type ComponentChildren, type Context, createContext, type JSX } from "preact";
import { useContext } from "preact/hooks";

import type { Live } from "../live.js";
import { Command } from "../../../common/page/command.js";

/** True while the master cannot know the current state of the cluster, or does not respond. */
export const IsOld: Context<boolean> = createContext(false);

export function Section(props: {
  readonly id: string;
  readonly title: string;
  readonly command: string;
  /** The data of the section, if it loads its own. */
  readonly live?: Live<unknown>;
  readonly children: ComponentChildren;
}): JSX.Element {
  const { id, title, command, live, children } = props;
  const isLoading = live !== undefined && live.value === undefined && live.failure === undefined;
  const isOld = useContext(IsOld) || (live?.value !== undefined && live.failure !== undefined);
  return (
    <section
      id={id}
      aria-labelledby={`${id}-title`}
      aria-busy={isLoading}
      class={isOld ? "old" : ""}
    >
      <header>
        <h2 id={`${id}-title`}>
          {title} {isOld && <span class="tag">old data</span>}
        </h2>
        <Command line={command} />
      </header>
      {live?.failure !== undefined && (
        <p class="failure">Cannot load the data: {live.failure.message}</p>
      )}
      {isLoading && <p class="quiet">Loading …</p>}
      {children}
    </section>
  );
}
