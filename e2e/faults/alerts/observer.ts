// Watches a fault as the person on call would: through Prometheus and `kubectl tributary why`. Each check adds a row.
import path from 'node:path'
import { checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { formatRow, row, type Row } from '#build/report/rows.ts'
import type { AlertName } from '#charts/monitoring/alerts.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import type { Ref } from '#e2e/product/campaign-status.ts'
import type { ActiveAlert, Prometheus } from '#e2e/prometheus/server.ts'
import { getErrorMessage } from '#util/errors.ts'

const ALERT_TIMEOUT_MS = 300_000
/** The alert already fires, so the cause must be known. */
const WHY_TIMEOUT_MS = 45_000
const CLI = path.join(checkoutFolder, 'cli', 'main.ts')

interface Expectation {
  readonly fault: string
  readonly alert: AlertName
  /** The alert's description must contain this. */
  readonly cause: string
}

export class Observer {
  readonly rows: Row[] = []
  readonly cluster: Cluster
  readonly prometheus: Prometheus

  constructor(cluster: Cluster, prometheus: Prometheus) {
    this.cluster = cluster
    this.prometheus = prometheus
  }

  async findFiring(name: AlertName): Promise<ActiveAlert[]> {
    const alerts = await this.prometheus.listAlerts()
    return alerts.filter(({ labels, state }) => labels['alertname'] === name && state === 'firing')
  }

  async expectAlert({ fault, alert, cause }: Expectation): Promise<void> {
    await this.#check(`${fault}: ${alert} fires with the cause`, ALERT_TIMEOUT_MS, async () => {
      const descriptions = (await this.findFiring(alert)).map(({ annotations }) => annotations['description'])
      if (!descriptions.some((text) => text?.includes(cause)))
        throw new Error(`firing: ${descriptions.join()}`)
      return cause
    })
  }

  async expectWhy(fault: string, { namespace, name }: Ref, cause: string): Promise<void> {
    const flags = [`--namespace=${namespace}`, `--kubeconfig=${this.cluster.kubeconfig}`]
    await this.#check(`${fault}: why names the cause`, WHY_TIMEOUT_MS, async () => {
      const output = await run(process.execPath, [CLI, 'why', name, ...flags])
      // The events below the findings may mention a cause that the diagnosis has missed.
      const [findings = ''] = output.split('Recent warnings:')
      if (!findings.includes(cause)) throw new Error(output)
      process.stderr.write(output)
      return cause
    })
  }

  async expectResolved(fault: string, alert: AlertName): Promise<void> {
    await this.#check(`${fault}: ${alert} resolves`, ALERT_TIMEOUT_MS, async () =>
      (await this.findFiring(alert)).length === 0 ? '' : undefined,
    )
  }

  expectNone(name: string, unit: string, found: readonly string[], note = ''): void {
    const notes = [note, ...found.slice(0, 5)].filter((text) => text !== '').join('; ')
    this.#add(row({ name, value: found.length, goal: 0, direction: 'atMost', unit, note: notes }))
  }

  /** A failed check does not end the run, because the fault must still be repaired. */
  async #check(name: string, timeoutMs: number, attempt: () => Promise<string | undefined>): Promise<void> {
    const outcome = await waitFor({ what: 'it', timeoutMs, intervalMs: 1000 }, attempt).then(
      (note) => ({ value: 1, note }),
      (error: unknown) => ({ value: 0, note: getErrorMessage(error) }),
    )
    this.#add(row({ name, goal: 1, unit: 'check', ...outcome }))
  }

  #add(result: Row): void {
    this.rows.push(result)
    process.stderr.write(`${formatRow(result)}\n`)
  }
}
