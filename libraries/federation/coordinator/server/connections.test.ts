import { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { expect, it, vi } from 'vitest'
import { toClientKey, Connections, type RejectionReason } from './connections.ts'

class FakeSocket extends EventEmitter {
  readonly remoteAddress = '192.0.2.1'
  readonly remotePort: number

  constructor(port: number) {
    super()
    this.remotePort = port
  }

  destroy(): void {
    this.emit('close')
  }
}

function createConnections(maxConnections: number, maxPending?: number) {
  const rejected: RejectionReason[] = []
  let open = 0
  const connections = new Connections({
    maxConnections,
    ...(maxPending !== undefined && { maxPending }),
    onCount: (count) => (open = count),
    onRejected: (reason) => rejected.push(reason),
  })
  const connect = (port: number) => {
    const socket = new FakeSocket(port)
    const connection = { socket, client: toClientKey(socket), hasBegun: false }
    connections.add(socket as unknown as Socket, () => (connection.hasBegun = true))
    return connection
  }
  return { connections, connect, refused: rejected, open: () => open }
}

it('admits a stream only when a slot is free, but always admits the operator', () => {
  const { connections, connect, refused: rejected } = createConnections(2)
  const first = connect(1)
  const second = connect(2)
  const third = connect(3)
  expect(connections.claim(first.client, 'stream')).toBe(true)
  expect(connections.claim(second.client, 'stream')).toBe(true)
  expect(connections.claim(third.client, 'stream')).toBe(false)
  expect(connections.claim(first.client, 'stream')).toBe(true)
  expect(connections.claim(connect(4).client, 'always')).toBe(true)
  second.socket.destroy()
  expect(connections.claim(third.client, 'stream')).toBe(false)
  first.socket.destroy()
  expect(connections.claim(third.client, 'stream')).toBe(true)
  expect(rejected).toEqual(['full', 'full'])
})

it('reserves some slots for HTTP requests', () => {
  const { connections, connect } = createConnections(8)
  const got = Array.from({ length: 8 }, (_, port) => connections.claim(connect(port).client, 'stream'))
  expect(got.filter(Boolean)).toHaveLength(7)
  expect(connections.claim(connect(9).client, 'request')).toBe(true)
})

it('queues excess connections, and closes a connection that sends no request in time', () => {
  vi.useFakeTimers()
  try {
    const { connections, connect, refused: rejected, open } = createConnections(2, 2)
    const all = [1, 2, 3, 4].map(connect)
    const begun = () => all.map(({ hasBegun }) => hasBegun)
    expect(begun()).toEqual([true, true, false, false])
    expect(connections.claim(all[0]?.client ?? '', 'request')).toBe(true)
    expect(begun()).toEqual([true, true, false, true])
    expect([connect(5).hasBegun, rejected]).toEqual([false, ['crowded']])
    vi.advanceTimersByTime(40_000)
    expect(open()).toBe(1)
  } finally {
    vi.useRealTimers()
  }
})
