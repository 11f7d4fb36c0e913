// Runs a command that serves the dashboard, as a user would.
import { ProcessGroup } from '#cli/testing/process-group.ts'
import { DashboardClient, findUrl } from '#dashboard/server/testing/client.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'

export interface DashboardCommand extends Disposable {
  readonly process: ProcessGroup
  readonly url: string
  /** See `ProcessGroup.watchAddresses`. */
  readonly addresses: ReadonlySet<string>
  readonly client: DashboardClient
}

export function startTributary(
  args: readonly string[],
  environment: Record<string, string> = {},
): ProcessGroup {
  return new ProcessGroup([CLI_PROGRAM, ...args], '/', environment)
}

/** Resolves once the command has printed its address. */
export async function startDashboardCommand(
  ...args: Parameters<typeof startTributary>
): Promise<DashboardCommand> {
  const process = startTributary(...args)
  const addresses = process.watchAddresses()
  let status: number | string | undefined
  process.ended.then((ended) => (status = ended)).catch(() => undefined)
  const options = { what: "the dashboard's address", timeoutMs: 120_000, intervalMs: 20 }
  const url = await waitFor(options, () =>
    Promise.resolve(findUrl(process.output) ?? (status === undefined ? undefined : '')),
  ).catch(() => '')
  if (url === '') {
    process.killAll()
    throw new Error(`the command printed no address (exit status ${status ?? 'none'}): ${process.errors}`)
  }
  return {
    process,
    url,
    addresses,
    client: new DashboardClient(url),
    [Symbol.dispose]: () => process.killAll(),
  }
}
