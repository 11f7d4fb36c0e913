// Tests the chart's side of `agent.surge`. e2e/faults/surge replaces real agents.
import { expect, it } from 'vitest'
import { ADDRESS, find, getPodSpec, renderChart } from './testing/helm.ts'

const hub = { address: ADDRESS }
const rolling = (rollingUpdate: object) => ({ type: 'RollingUpdate', rollingUpdate })

it.each([
  {
    agent: { maxUnavailable: 2 },
    strategies: [rolling({ maxSurge: 2, maxUnavailable: 0 }), rolling({ maxUnavailable: 2 })],
    hasPort: false,
  },
  {
    agent: { hostNetwork: false, updateStrategy: 'OnDelete' },
    strategies: [{ type: 'OnDelete' }, { type: 'OnDelete' }],
    hasPort: true,
  },
])(
  'surges only the serving pods, and declares no host port: $agent',
  async ({ agent, strategies, hasPort }) => {
    const objects = await renderChart({ hub, agent: { ...agent, surge: true, port: 8100 } })
    for (const [index, name] of ['tributary-agent', 'tributary-agent-fetcher'].entries())
      expect(find(objects, 'DaemonSet', name)).toHaveProperty('spec.updateStrategy', strategies[index])
    const [container = {}] = getPodSpec(objects, 'agent').containers
    expect('ports' in container).toBe(hasPort)
    expect(container).not.toHaveProperty('readinessProbe')
    expect(container).toHaveProperty('livenessProbe.httpGet.port', 8100)
    expect(container).toHaveProperty('startupProbe.exec.command.2', 'await-ready')
  },
)

it('rejects an image that cannot hand over', async () => {
  const values = { hub, agent: { surge: true }, image: { edgeAgent: { tag: '0.4.0' } } }
  await expect(renderChart(values)).rejects.toThrow('image.edgeAgent.tag is 0.4.0')
})
