// Runs a real Prometheus on 127.0.0.1.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { stringify } from 'yaml'
import { ensureCondaProgram } from '#e2e/storage/conda-program.ts'
import { ServerProcess } from '#e2e/storage/server-process.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'

type Labels = Readonly<Record<string, string | undefined>>

export interface ActiveAlert {
  readonly labels: Labels
  readonly annotations: Labels
  readonly state: 'pending' | 'firing'
  readonly activeAt: string
}

export interface Series {
  readonly metric: Labels
  readonly values: readonly (readonly [time: number, value: string])[]
}

const TIMEOUT_MS = 30_000
export const STEP_SECONDS = 5

export class Prometheus implements AsyncDisposable {
  readonly #url: string
  readonly #dir: string
  readonly #process: ServerProcess

  private constructor(program: string, port: number, dir: string) {
    this.#url = `http://127.0.0.1:${port}`
    this.#dir = dir
    this.#process = new ServerProcess([program, `--web.listen-address=127.0.0.1:${port}`], dir)
  }

  /** @param rules the spec of a PrometheusRule */
  static async start(scrapeConfigs: readonly object[], rules: unknown): Promise<Prometheus> {
    const dir = await mkdtemp(path.join(tmpdir(), 'prometheus-'))
    const config = { rule_files: ['rules.yml'], scrape_configs: scrapeConfigs }
    await writeFile(path.join(dir, 'rules.yml'), stringify(rules))
    await writeFile(path.join(dir, 'prometheus.yml'), stringify(config))
    const server = new Prometheus(await ensureCondaProgram('prometheus'), await findStablePort(), dir)
    await server.#process.launch(
      async () => (await fetch(`${server.#url}/-/ready`, { signal: AbortSignal.timeout(TIMEOUT_MS) })).ok,
    )
    return server
  }

  async listAlerts(): Promise<ActiveAlert[]> {
    return (await this.#get<{ alerts: ActiveAlert[] }>('alerts')).alerts
  }

  /** Evaluates the query from `sinceMs` until now. */
  async queryRange(query: string, sinceMs: number): Promise<Series[]> {
    const range = {
      start: String(sinceMs / 1000),
      end: String(Date.now() / 1000),
      step: String(STEP_SECONDS),
    }
    return (await this.#get<{ result: Series[] }>('query_range', { query, ...range })).result
  }

  /** The labels of all stored series that match the selector. */
  async listSeries(selector: string): Promise<Labels[]> {
    return this.#get('series', { 'match[]': selector })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process.kill()
    await rm(this.#dir, { recursive: true })
  }

  async #get<T>(route: string, parameters: Record<string, string> = {}): Promise<T> {
    const url = `${this.#url}/api/v1/${route}?${new URLSearchParams(parameters).toString()}`
    const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) })
    const { data, error } = (await response.json()) as { data: T; error?: string }
    if (error !== undefined) throw new Error(`Prometheus: ${error}: ${JSON.stringify(parameters)}`)
    return data
  }
}
