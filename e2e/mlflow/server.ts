// Runs MLflow's tracking server on SQLite, with its telemetry off. It is the application that `mlflow server` starts,
// but in one process and without the job runner.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { ServerProcess } from '#e2e/storage/server-process.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { ensureMlflowPython } from './python.ts'

export interface TestMlflowServer {
  readonly url: string
  /** Calls the REST API without the product's client: a POST if there is a body. */
  call<Result>(route: string, body?: object): Promise<Result>
  remove(): Promise<void>
}

export async function startMlflowServer(): Promise<TestMlflowServer> {
  const python = await ensureMlflowPython()
  const dir = await mkdtemp(path.join(tmpdir(), 'mlflow-'))
  const port = await findStablePort()
  const url = `http://127.0.0.1:${port}`
  const server = new ServerProcess(
    [python, '-m', 'flask', '--app=mlflow.server:app', 'run', '--host=127.0.0.1', `--port=${port}`],
    dir,
    {
      MLFLOW_DISABLE_TELEMETRY: 'true',
      _MLFLOW_SERVER_FILE_STORE: `sqlite:///${path.join(dir, 'mlflow.db')}`,
      _MLFLOW_SERVER_ARTIFACT_ROOT: path.join(dir, 'artifacts'),
    },
  )
  const call = async <Result>(route: string, body?: object): Promise<Result> => {
    const post = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    }
    const response = await fetch(`${url}/api/2.0/mlflow/${route}`, body && post)
    if (!response.ok) throw new Error(`${route}: ${response.status} ${await response.text()}`)
    return (await response.json()) as Result
  }
  // The first request creates the database.
  await server.launch(async () => call('experiments/get?experiment_id=0').then(() => true))
  return {
    url,
    call,
    remove: async () => {
      await server.kill()
      await rm(dir, { recursive: true })
    },
  }
}
