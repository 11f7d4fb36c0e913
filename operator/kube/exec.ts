// Runs a command in a container, as `kubectl exec` does. Both directions have backpressure and an idle timeout.
import { PassThrough, Writable } from 'node:stream'
import type { KubeConfig } from '@kubernetes/client-node'
import { Exec } from '@kubernetes/client-node/dist/exec.js'

export interface RemoteProcess extends Disposable {
  /** Ends when the command succeeds. Throws with its standard error when it fails. */
  readonly output: AsyncIterable<Buffer>
  /** Resolves once the bytes have been sent. */
  write(bytes: Uint8Array): Promise<void>
}

export interface ExecTarget {
  readonly namespace: string
  readonly pod: string
  readonly container: string
}

const CONNECT_TIMEOUT_MS = 60_000
const IDLE_TIMEOUT_MS = 10 * 60_000
/** Load balancers close connections that are silent for a minute. */
const PING_INTERVAL_MS = 20_000
const MAX_ERROR_LENGTH = 2000
const STDIN_CHANNEL = Buffer.of(0)

export async function execInPod(
  config: KubeConfig,
  { namespace, pod, container }: ExecTarget,
  command: string[],
): Promise<RemoteProcess> {
  const output = new PassThrough().on('error', () => undefined)
  let errors = ''
  let failure: Error | undefined
  const fail = (cause: string): void => {
    if (output.writableEnded) return
    failure ??= new Error(`pod ${namespace}/${pod}: ${errors.trim() || cause}`)
    output.destroy(failure)
  }
  const timer = setTimeout(() => fail('no data was transferred for ten minutes'), IDLE_TIMEOUT_MS).unref()
  let pause = (): void => undefined
  // The library ends these streams even if the command fails, so `output` cannot be one of them.
  const stdout = toWritable((chunk) => {
    timer.refresh()
    if (!output.write(chunk)) pause()
  })
  const stderr = toWritable((chunk) => (errors = (errors + chunk.toString()).slice(0, MAX_ERROR_LENGTH)))
  const onStatus = ({ status, message = 'the command failed' }: { status?: string; message?: string }) =>
    status === 'Success' ? void output.end() : fail(message)
  const stdin = new PassThrough()
  const socket = await Promise.race([
    new Exec(config).exec(namespace, pod, container, command, stdout, stderr, stdin, false, onStatus),
    new Promise<never>((_, reject) => setTimeout(reject, CONNECT_TIMEOUT_MS, new Error('timed out')).unref()),
  ]).catch((error: unknown) => {
    // The library rejects with an ErrorEvent, which is no Error.
    const { message } = error as { message: string }
    throw new Error(`cannot run a command in pod ${namespace}/${pod}: ${message}`)
  })
  const pings = setInterval(() => socket.ping(), PING_INTERVAL_MS).unref()
  pause = () => socket.pause()
  output.on('drain', () => socket.resume()).on('error', () => socket.terminate())
  socket.on('close', () => fail('the connection was closed'))
  return {
    output,
    write: async (bytes) => {
      const error = await new Promise((resolve) =>
        socket.send(Buffer.concat([STDIN_CHANNEL, bytes]), resolve),
      )
      if (error) fail('the connection was closed')
      if (failure) throw failure
      timer.refresh()
    },
    [Symbol.dispose]: () => {
      clearTimeout(timer)
      clearInterval(pings)
      socket.terminate()
    },
  }
}

function toWritable(onData: (chunk: Buffer) => unknown): Writable {
  return new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      onData(chunk)
      done()
    },
  })
}
