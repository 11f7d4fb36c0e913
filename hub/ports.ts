// Opens and closes the hub's ports. The hub is ready only while all of them are open.
import { startHealthServer } from '#federation/coordinator/server/health.ts'
import type { MuxServer } from '#federation/coordinator/server/server.ts'
import type { HubOptions, RunningHub } from './options.ts'
import { startTwinsApi } from './twins/server.ts'
import type { TwinReader } from './twins/store/twin.ts'

interface LoadedHub {
  readonly twins: { readonly store: TwinReader }
  listen(host: string | undefined): Promise<MuxServer>
  stop(): Promise<void>
}

export async function openPorts(hub: LoadedHub, options: HubOptions): Promise<RunningHub> {
  let ready = false
  const { host } = options
  const health = await startHealthServer({
    registry: options.registry,
    host,
    port: options.healthPort,
    ready: { hub: () => (ready ? undefined : 'starting or stopping') },
  })
  const server = await hub.listen(host)
  const twins = options.twinsApi && (await startTwinsApi(hub.twins.store, options.twinsApi, options))
  ready = true
  options.logger.info({ port: server.port, healthPort: health.port }, 'hub is serving')
  return {
    port: server.port,
    healthPort: health.port,
    twinsPort: twins?.port,
    close: async () => {
      ready = false
      await twins?.close()
      await hub.stop()
      await server.close()
      await health.close()
    },
  }
}
