// Checks that unit tests cannot use the network. Each case swallows the socket error, but afterEach must still fail the
// test.
import { spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { request } from 'node:http'
import { connect, createServer } from 'node:net'
import { describe, expect, it } from 'vitest'

function ignoreErrors(attempt: () => unknown): void {
  try {
    attempt()
  } catch {
    // Swallow the error, as retrying code would.
  }
}

describe('a unit test fails when it', () => {
  it.fails('connects a socket', () => {
    ignoreErrors(() => connect(45_001, '127.0.0.1').on('error', () => undefined))
  })

  it.fails('listens on a socket', () => {
    const server = createServer()
    ignoreErrors(() => server.listen(0).unref())
  })

  it.fails('calls fetch', async () => {
    await fetch('http://127.0.0.1:45001').catch(() => undefined)
  })

  it.fails('sends an HTTP request', () => {
    ignoreErrors(() => request('http://127.0.0.1:45001').on('error', () => undefined))
  })

  it.fails('binds a datagram socket', () => {
    const socket = createSocket('udp4')
    ignoreErrors(() => socket.bind(0).unref())
  })
})

it('allows a unit test to spawn a process', () => {
  expect(spawnSync(process.execPath, ['--version']).status).toBe(0)
})
