import { describe, expect, it } from 'vitest'
import type { LabelSelector } from '#crds/common/kubernetes.ts'
import { generateLabels } from './node-labels.ts'

const edge: LabelSelector = { matchExpressions: [{ key: 'edge', operator: 'Exists' }] }

describe('generateLabels', () => {
  it.each<{ asks: string; selectors: LabelSelector[]; labels: Record<string, string> | undefined }>([
    { asks: 'nothing', selectors: [{}], labels: {} },
    {
      asks: 'a label, a key and one of several values',
      selectors: [
        { matchLabels: { site: 'a' } },
        edge,
        { matchExpressions: [{ key: 'disk', operator: 'In', values: ['fast', 'slow'] }] },
      ],
      labels: { site: 'a', edge: '', disk: 'fast' },
    },
    {
      asks: 'a key and a specific value for it',
      selectors: [edge, { matchLabels: { edge: 'yes' } }],
      labels: { edge: 'yes' },
    },
    {
      asks: 'conflicting values for one label',
      selectors: [{ matchLabels: { site: 'a' } }, { matchLabels: { site: 'b' } }],
      labels: undefined,
    },
    {
      asks: 'a key to be both present and absent',
      selectors: [edge, { matchExpressions: [{ key: 'edge', operator: 'DoesNotExist' }] }],
      labels: undefined,
    },
  ])('handles a selector requirement: $asks', ({ selectors, labels }) => {
    const expected = labels && { 'kubernetes.io/hostname': 'device-1', ...labels }
    expect(generateLabels('device-1', selectors)).toEqual(expected)
  })
})
