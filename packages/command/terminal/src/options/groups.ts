import type { Command, Option } from 'commander'

/** Sorts the options of a command under headings, for its help. `groups` has the long flags of each heading. */
export const groupOptions = (command: Command, groups: Readonly<Record<string, readonly string[]>>): void => {
  const order = Object.values(groups).flat()
  for (const option of command.options) {
    const heading = Object.keys(groups).find((one) => groups[one]?.includes(option.long ?? ''))
    if (heading === undefined) throw new Error(`the option ${option.flags} of ${command.name()} is in no group`)
    option.helpGroup(heading)
  }
  // Commander lists the groups in the order of their first options.
  const options = command.options as Option[]
  options.sort((a, b) => order.indexOf(a.long ?? '') - order.indexOf(b.long ?? ''))
}
