import { describe, expect, it } from 'vitest'
import { operatorEnvironment } from './settings.ts'

const required = {
  POD_NAMESPACE: 'tributary-system',
  POD_NAME: 'tributary-operator-0',
  TRIBUTARY_HUB_ADDRESS: '192.0.2.10:30843',
  TRIBUTARY_EDGE_AGENT_IMAGE: 'tributary/edge-agent',
}

describe('the lease of the operator', () => {
  it('is as patient as those of K3s unless told otherwise', () => {
    expect(operatorEnvironment(required)).toMatchObject({
      TRIBUTARY_LEASE_DURATION_SECONDS: 45,
      TRIBUTARY_LEASE_RENEW_DEADLINE_SECONDS: 30,
      TRIBUTARY_LEASE_RETRY_PERIOD_SECONDS: 2,
    })
  })

  it.each([
    {
      name: 'a deadline that is not shorter than the lease',
      set: { TRIBUTARY_LEASE_DURATION_SECONDS: '30' },
      says: 'TRIBUTARY_LEASE_RENEW_DEADLINE_SECONDS: is 30, expected less than TRIBUTARY_LEASE_DURATION_SECONDS, which is 30',
    },
    {
      name: 'attempts as far apart as the deadline',
      set: { TRIBUTARY_LEASE_RETRY_PERIOD_SECONDS: '30' },
      says: 'TRIBUTARY_LEASE_RETRY_PERIOD_SECONDS="30": is 30, expected less than TRIBUTARY_LEASE_RENEW_DEADLINE_SECONDS, which is 30',
    },
  ])('refuses $name', ({ set, says }) => {
    expect(() => operatorEnvironment({ ...required, ...set })).toThrow(says)
  })
})

describe('what the chart says of collectors', () => {
  const read = (text?: string) => {
    const given = text === undefined ? {} : { TRIBUTARY_COLLECTOR: text }
    return operatorEnvironment({ ...required, ...given }).TRIBUTARY_COLLECTOR
  }

  it.each([undefined, 'null', '{}'])(
    'has its defaults where the values are of an older chart: %s',
    (text) => {
      expect(read(text)).toMatchObject({ storePath: '/var/lib/tributary-readings', hostNetwork: true })
    },
  )

  it('is taken as it is', () => {
    expect(read('{"hostNetwork":false,"tolerations":[]}')).toMatchObject({
      ...{ hostNetwork: false, tolerations: [] },
    })
  })

  it.each(['{', '{"storePath":"../x"}', '{"ports":[80]}'])('is refused where it is wrong: %s', (text) => {
    expect(() => read(text)).toThrow('TRIBUTARY_COLLECTOR')
  })
})
