// The options of commands that can show their work in the dashboard.
import { type Command, InvalidArgumentError, Option } from 'commander'

export interface DashboardFlags {
  readonly dashboard?: true
  readonly dashboardPort?: number
}

export function addDashboardOptions(command: Command): Command {
  return command
    .option('--dashboard', 'show the campaigns in a web browser, and keep the pages until Ctrl-C')
    .addOption(
      new Option('--dashboard-port <port>', 'port on 127.0.0.1 (default: a free one); implies --dashboard')
        .argParser(parsePort)
        .implies({ dashboard: true }),
    )
}

export function parsePort(text: string): number {
  if (!/^\d{1,5}$/.test(text) || Number(text) > 65535)
    throw new InvalidArgumentError('Expected a port from 1 to 65535, or 0 for a free one.')
  return Number(text)
}
