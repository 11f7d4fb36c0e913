// Starts the dashboard for a command that works without a cluster, and keeps it open afterwards.
import type { Dashboard } from '#dashboard/server/http/server.ts'
import type { DashboardFlags } from './options.ts'

type Print = (text: string) => void

/** Returns undefined, and loads no server code, unless the flags ask for the dashboard. */
export async function openDashboard(flags: DashboardFlags, print: Print): Promise<Dashboard | undefined> {
  if (!flags.dashboard) return undefined
  const { startDashboard } = await import('#dashboard/server/http/server.ts')
  const dashboard = await startDashboard({ port: flags.dashboardPort ?? 0 })
  print(`Dashboard: ${dashboard.url}`)
  return dashboard
}

export async function keepOpen({ url }: Dashboard, signal: AbortSignal, print: Print): Promise<void> {
  if (signal.aborted) return
  print(`\nThe dashboard stays open until Ctrl-C: ${url}`)
  await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }))
}
