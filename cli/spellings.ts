// Spellings that every command accepts alike, whichever of them its own definition uses.
import { Command } from 'commander'
import { addConnectionOptions, createOutputOption } from './cluster/options.ts'

export function addSharedSpellings(program: Command): void {
  for (const command of listCommands(program)) {
    if (hasFlag(command, '--json')) addJsonOutput(command)
    if (command.commands.some((child) => hasFlag(child, '--namespace'))) forwardConnectionFlags(command)
  }
}

function listCommands(command: Command): Command[] {
  return [command, ...command.commands.flatMap(listCommands)]
}

function hasFlag({ options }: Command, flag: string): boolean {
  return options.some(({ long }) => long === flag)
}

/** In `model`, --output names a tensor. */
function addJsonOutput(command: Command): void {
  const flags = hasFlag(command, '--output') ? '-o <format>' : '-o, --output <format>'
  command.addOption(createOutputOption(flags, ['json'], 'the same as --json').implies({ json: true }))
}

/** Accepts `-n plant status` for `status -n plant`, as kubectl does. A flag after the command takes precedence. */
function forwardConnectionFlags(parent: Command): void {
  const { options } = addConnectionOptions(new Command())
  for (const option of options) parent.addOption(option.hideHelp(option.long !== '--namespace'))
  parent.hook('preSubcommand', (_, child) => {
    for (const option of options) {
      const name = option.attributeName()
      const flag = option.long ?? ''
      const value: unknown = parent.getOptionValue(name)
      if (value === undefined) continue
      if (!hasFlag(child, flag)) parent.error(`error: \`${child.name()}\` does not take ${flag}; remove it`)
      child.setOptionValueWithSource(name, value, 'cli')
    }
  })
}
