// Tests the connection limit over real TLS. Excess clients are rejected with a retry delay. Connected clients are
// unaffected.
import type { ServiceError } from '@grpc/grpc-js'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { RELEASE } from '#federation/releases.ts'
import type { DesiredModels } from '#federation/wire/generated/tributary.ts'
import { PUSHBACK_TRAILER } from '#federation/wire/protocol.ts'
import { bearer, createClients } from '../testing/clients.ts'
import { applyModel } from '../testing/control.ts'
import { agentToken, operatorToken } from '../testing/fakes.ts'
import { modelPlan, Scenario, until } from '../testing/scenario.ts'

let scenario: Scenario
beforeEach(async () => {
  scenario = await Scenario.start({ memory: { maxConnections: 3, setExpected: () => undefined } })
})
afterEach(async () => scenario.stop())

/** Connects an agent over its own connection. */
function connectAgent(node: string) {
  const clients = createClients(scenario.endpoint)
  const stream = clients.distribution.follow(bearer(agentToken(node)))
  stream.write({ softwareVersion: RELEASE, models: [] })
  const desired: DesiredModels[] = []
  const answer = new Promise<ServiceError | undefined>((resolve) => {
    stream.on('data', (message: DesiredModels) => {
      desired.push(message)
      resolve(undefined)
    })
    stream.on('error', (error: ServiceError) => resolve(error))
  })
  const leave = (): void => {
    stream.cancel()
    clients.close()
  }
  return { answer, desired, leave }
}

async function readMetric(name: string): Promise<string | undefined> {
  const text = await scenario.test.registry.metrics()
  return text.split('\n').find((line) => line.startsWith(name))
}

it('rejects agents until a connection slot is free, but always admits the operator', async () => {
  await scenario.modelReady()
  const first = connectAgent('a')
  const second = connectAgent('b')
  expect([await first.answer, await second.answer]).toEqual([undefined, undefined])
  const third = connectAgent('c')
  const rejection = await third.answer
  expect(rejection).toMatchObject({ code: 14, details: expect.stringContaining('retry in 60 s') as string })
  expect(rejection?.metadata.get(PUSHBACK_TRAILER)).toEqual(['60000'])
  const answer = await scenario.blob(`sha256:${'0'.repeat(64)}`, agentToken('c'))
  expect(answer).toMatchObject({ status: 503, headers: { 'retry-after': '60' } })
  expect(await readMetric('tributary_hub_connections_refused_total{reason="full"}')).toMatch(/ 2$/)

  const operator = createClients(scenario.endpoint)
  await applyModel(operator.control, modelPlan({ servingNodes: [] }), operatorToken)
  operator.close()
  await until(() => first.desired.at(-1)?.models.length === 0)
  second.leave()
  await until(async () => {
    const next = connectAgent('c')
    const error = await next.answer
    next.leave()
    return error === undefined
  })
  first.leave()
  third.leave()
})
