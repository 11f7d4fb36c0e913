import { expect, it } from 'vitest'
import { getRateLimits, resolveLink } from './link.ts'

it.each([
  { link: { technology: 'WiFi' }, want: [12_500_000, 12_500_000, 0.01] },
  { link: { technology: 'NBIoT' }, want: [2500, 2500, 10] },
  { link: { technology: 'NBIoT', bandwidth: '20k' }, want: [20_000, 20_000, 10] },
  { link: { technology: 'LTE', bandwidth: '1M', uploadBandwidth: '100k' }, want: [1e6, 1e5, 0] },
  { link: { bandwidth: '1Ki' }, want: [1024, 1024, 0] },
  { link: undefined, want: [Infinity, Infinity, 0] },
])('resolves $link to down, up and latency $want', ({ link, want }) => {
  const { downBytesPerSecond, upBytesPerSecond, latencySeconds } = resolveLink(link)
  expect([downBytesPerSecond, upBytesPerSecond, latencySeconds]).toStrictEqual(want)
})

it('does not apply linkFraction to the allowance', () => {
  expect(resolveLink({ technology: 'WiFi', bytesPerDay: '50M' }, 0.5).bytesPerDay).toBe(50e6)
})

it.each([
  { link: { bandwidth: '1M' }, fraction: undefined, want: {} },
  { link: undefined, fraction: 0.5, want: {} },
  { link: { bandwidth: '1M' }, fraction: 0.5, want: { bytesPerSecond: 500_000 } },
  { link: { technology: 'NBIoT' }, fraction: 0.1, want: { bytesPerSecond: 1024 } },
  {
    link: { bandwidth: '1M', uploadBandwidth: '10k' },
    fraction: 0.5,
    want: { bytesPerSecond: 5000, downloadBytesPerSecond: 500_000 },
  },
])('limits $link with linkFraction $fraction to $want', ({ link, fraction, want }) => {
  expect(getRateLimits(link, fraction)).toStrictEqual(want)
})
