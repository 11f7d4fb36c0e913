import { expect, it } from 'vitest'
import { GROUP } from '../common/names.ts'
import { createKubectl, type Kubectl } from './cluster.ts'
import { shareApiServer } from './shared-api-server.ts'

const CRD = `campaignrecords.${GROUP}`

/** Uses the server as a test file does, and returns the address of its etcd. */
async function useServer(work: (kubectl: Kubectl) => Promise<unknown>): Promise<string> {
  const server = await shareApiServer()
  try {
    await work(createKubectl(server))
  } finally {
    await server.stop()
  }
  return server.etcdUrl
}

it('gives the next file the same server without the objects of the last one', async () => {
  const create = (kubectl: Kubectl) => kubectl(['create', 'namespace', 'used-twice'])
  expect(await useServer(create)).toBe(await useServer(create))
})

it('gives the next file a CRD that the last one deleted', async () => {
  await useServer((kubectl) => kubectl(['delete', 'crd', CRD]))
  await useServer(async (kubectl) => {
    expect(await kubectl(['get', 'crd', '--output=name'])).toContain(CRD)
  })
})
