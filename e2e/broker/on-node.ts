// A real MQTT broker on a node of a cluster, open to whoever reaches the node: its program is copied there.
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { run } from '#e2e/cluster/run.ts'
import { unpackedProgram } from './package.ts'

const FOLDER = '/srv/tributary/broker'
const PORT = 1883

export interface NodeBroker {
  /** As the node's collectors and this machine reach it. */
  readonly address: string
  stop(): Promise<void>
}

export async function startBroker(cluster: Cluster, node: string): Promise<NodeBroker> {
  const files = await unpackedProgram('mosquitto')
  const folder = await mkdtemp(path.join(tmpdir(), 'broker-'))
  try {
    const archive = path.join(folder, 'broker.tar')
    await run('tar', ['--create', `--file=${archive}`, `--directory=${files}`, 'usr/sbin', 'usr/lib'])
    await cluster.copyToNode(node, archive, `${FOLDER}/broker.tar`)
  } finally {
    await rm(folder, { recursive: true })
  }
  const [architecture = ''] = (await readdir(path.join(files, 'usr/lib'))).filter((name) =>
    name.includes('linux'),
  )
  const settings = `listener ${PORT}\\nallow_anonymous true\\nuser root\\npid_file ${FOLDER}/pid\\nmax_queued_messages 0\\n`
  const stop = `if [ -f pid ]; then kill "$(cat pid)" || true; rm -f pid; fi`
  const start = `LD_LIBRARY_PATH=usr/lib/${architecture} usr/sbin/mosquitto --daemon --config-file conf`
  const script = (...steps: string[]) => ['sh', '-ec', [`cd ${FOLDER}`, ...steps].join('; ')]
  // One of a run that was killed goes first.
  await cluster.execOnNode(node, script(stop, 'tar xf broker.tar', `printf '${settings}' > conf`, start))
  return {
    address: `mqtt://${cluster.nodeAddress(node)}:${PORT}`,
    stop: async () => {
      await cluster.execOnNode(node, script(stop))
    },
  }
}
