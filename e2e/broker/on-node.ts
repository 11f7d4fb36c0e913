// Copies a real MQTT broker to a cluster node and runs it there without authentication.
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { run } from '#build/common/run.ts'
import { ensureUnpackedPackage } from '#build/common/unpack-package.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { connectAsync } from 'mqtt'

const BROKER_DIR = '/srv/tributary/broker'
const PORT = 1883

export interface NodeBroker {
  /** Broker URL, reachable from the node's collectors and from the host. */
  readonly address: string
  stop(): Promise<void>
}

export async function startBroker(cluster: Cluster, node: string): Promise<NodeBroker> {
  const files = await ensureUnpackedPackage('mosquitto')
  const folder = await mkdtemp(path.join(tmpdir(), 'broker-'))
  try {
    const archive = path.join(folder, 'broker.tar')
    await run('tar', ['--create', `--file=${archive}`, `--directory=${files}`, 'usr/sbin', 'usr/lib'])
    await cluster.copyToNode(node, archive, `${BROKER_DIR}/broker.tar`)
  } finally {
    await rm(folder, { recursive: true })
  }
  const [architecture = ''] = (await readdir(path.join(files, 'usr/lib'))).filter((name) =>
    name.includes('linux'),
  )
  const settings = `listener ${PORT}\\nallow_anonymous true\\nuser root\\npid_file ${BROKER_DIR}/pid\\nmax_queued_messages 0\\n`
  const stop = `if [ -f pid ]; then kill "$(cat pid)" || true; rm -f pid; fi`
  const start = `LD_LIBRARY_PATH=usr/lib/${architecture} usr/sbin/mosquitto --daemon --config-file conf`
  const script = (...steps: string[]) => ['sh', '-ec', [`cd ${BROKER_DIR}`, ...steps].join('; ')]
  // First stop any broker left over from a killed test run.
  await cluster.execOnNode(node, script(stop, 'tar xf broker.tar', `printf '${settings}' > conf`, start))
  const address = `mqtt://${cluster.nodeAddress(node)}:${PORT}`
  // Mosquitto detaches before it opens its port.
  const probe = await waitFor({ what: `the broker on ${node}`, timeoutMs: 60_000 }, () =>
    connectAsync(address, { reconnectPeriod: 0 }, false),
  )
  await probe.endAsync()
  return {
    address,
    stop: async () => {
      await cluster.execOnNode(node, script(stop))
    },
  }
}
