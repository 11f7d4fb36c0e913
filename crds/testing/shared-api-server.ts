// One API server, with the CRDs installed, for all test files that a worker runs one after another. A file that crashes
// the server, reads its audit log or installs the chart must start its own.
import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type ApiServer, startApiServer } from '#e2e/cluster/api-server.ts'
import { markObjects } from '#e2e/cluster/etcd.ts'
import { createKubectl, installCrds } from './cluster.ts'

let shared: Promise<ApiServer> | undefined

/**
 * `stop` removes every object that was created in the meantime. If the CRDs have changed, the next file gets a new
 * server. Otherwise the server exits with the worker.
 */
export async function shareApiServer(): Promise<ApiServer> {
  const server = await (shared ??= start())
  const mark = await markObjects(server.etcdUrl)
  const folder = await mkdtemp(join(server.folder, 'file-'))
  const stop = async (): Promise<void> => {
    await rm(folder, { recursive: true, force: true })
    if (await mark.haveCrdsChanged()) {
      shared = undefined
      await server.stop()
    } else await mark.removeNewObjects()
  }
  return { ...server, folder, stop }
}

async function start(): Promise<ApiServer> {
  const server = await startApiServer()
  await installCrds(createKubectl(server))
  return server
}
