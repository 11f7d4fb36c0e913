import { describe, expect, it } from 'vitest'
import { parseOperatorEnvironment } from './settings.ts'

const required = {
  POD_NAMESPACE: 'tributary-system',
  POD_NAME: 'tributary-operator-0',
  TRIBUTARY_HUB_ADDRESS: '192.0.2.10:30843',
  TRIBUTARY_EDGE_AGENT_IMAGE: 'tributary/edge-agent',
}

describe('lease settings', () => {
  it('defaults to the lease timings of K3s', () => {
    expect(parseOperatorEnvironment(required)).toMatchObject({
      TRIBUTARY_LEASE_DURATION_SECONDS: 45,
      TRIBUTARY_LEASE_RENEW_DEADLINE_SECONDS: 30,
      TRIBUTARY_LEASE_RETRY_PERIOD_SECONDS: 2,
    })
  })

  it.each([
    {
      name: 'a renew deadline that is not shorter than the lease duration',
      set: { TRIBUTARY_LEASE_DURATION_SECONDS: '30' },
      error:
        'TRIBUTARY_LEASE_RENEW_DEADLINE_SECONDS: is 30, expected less than TRIBUTARY_LEASE_DURATION_SECONDS, which is 30',
    },
    {
      name: 'a retry period that is not shorter than the renew deadline',
      set: { TRIBUTARY_LEASE_RETRY_PERIOD_SECONDS: '30' },
      error:
        'TRIBUTARY_LEASE_RETRY_PERIOD_SECONDS="30": is 30, expected less than TRIBUTARY_LEASE_RENEW_DEADLINE_SECONDS, which is 30',
    },
  ])('rejects $name', ({ set, error }) => {
    expect(() => parseOperatorEnvironment({ ...required, ...set })).toThrow(error)
  })
})

describe('collector settings', () => {
  const read = (text?: string) => {
    const given = text === undefined ? {} : { TRIBUTARY_COLLECTOR: text }
    return parseOperatorEnvironment({ ...required, ...given }).TRIBUTARY_COLLECTOR
  }

  it.each([undefined, 'null', '{}'])(
    'uses the defaults if an older chart sets no collector values: %s',
    (text) => {
      expect(read(text)).toMatchObject({ storePath: '/var/lib/tributary-readings', hostNetwork: true })
    },
  )

  it('passes valid collector values through unchanged', () => {
    expect(read('{"hostNetwork":false,"tolerations":[]}')).toMatchObject({
      hostNetwork: false,
      tolerations: [],
    })
  })

  it.each(['{', '{"storePath":"../x"}', '{"ports":[80]}'])('rejects invalid collector values: %s', (text) => {
    expect(() => read(text)).toThrow('TRIBUTARY_COLLECTOR')
  })
})

it.each([
  [undefined, undefined],
  ['{"limits":{"memory":"1Gi"}}', 2 ** 30],
  ['{"limits":{"memory":1000000}}', 1e6],
  ['{"limits":{"cpu":"1"}}', Infinity],
  ['{"requests":{"memory":"128Mi"}}', Infinity],
  ['null', Infinity],
])("reads the agents' memory limit from %s", (text, bytes) => {
  const given = text === undefined ? {} : { TRIBUTARY_AGENT_RESOURCES: text }
  expect(parseOperatorEnvironment({ ...required, ...given }).TRIBUTARY_AGENT_RESOURCES).toBe(bytes)
})
