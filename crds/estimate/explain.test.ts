import { describe, expect, it } from 'vitest'
import { formatDeadline, formatSeconds } from '#util/text/duration.ts'
import { resolveLink, type Link } from '../device-profile/link.ts'
import type { Encoding, ModelSize } from './bytes.ts'
import { explainTooSlow } from './explain.ts'
import { formatSize } from './format.ts'

const CNN = { parameterBytes: 6_653_480, trainableBytes: 6_653_480, setupBytes: 30_000 }
const SMALL = { parameterBytes: 26_000, trainableBytes: 26_000, setupBytes: 12_000 }
const FLOAT32: Encoding = { upload: { type: 'Float32' }, download: 'Full' }

describe('explainTooSlow', () => {
  it.each<{
    link: Link | undefined
    model?: ModelSize
    encoding?: Encoding
    deadline: number
    want?: string
  }>([
    { link: undefined, deadline: 1 },
    {
      link: { bandwidth: '1M', uploadBandwidth: '2500' },
      model: { parameterBytes: 1000, trainableBytes: 0, setupBytes: 1000, sumBytes: 300_000 },
      encoding: { ...FLOAT32, allowedUploads: [], isExact: true },
      deadline: 60,
      want: 'uploading 300 kB at 2.5 kB/s takes 2 min, the deadline is 60 s; histograms are sent exactly, so lower trainer.trees.depth or bins, or raise the deadline to 121 s plus the time for training',
    },
    { link: { technology: 'WiFi' }, deadline: 2 },
    {
      link: { bandwidth: '1M', uploadBandwidth: '2500' },
      deadline: 600,
      want: 'uploading 6.7 MB at 2.5 kB/s takes 44 min, the deadline is 10 min; Int4 would take 2 min',
    },
    {
      link: { technology: 'NBIoT' },
      deadline: 600,
      want: 'uploading 6.7 MB at 2.5 kB/s takes 44 min, the deadline is 10 min; Int4 would take 2 min, but downloading 6.7 MB for the first round with 10 round trips of 10 s adds 46 min, so also raise the deadline to 2907 s plus the time for training',
    },
    {
      link: { bandwidth: '1M', uploadBandwidth: '2500' },
      encoding: { upload: { type: 'Int4' }, download: 'Full' },
      deadline: 60,
      want: 'uploading 333 kB at 2.5 kB/s takes 2 min, the deadline is 60 s; SparseTernary would take 8 s',
    },
    {
      link: { bandwidth: '2k' },
      model: SMALL,
      deadline: 30,
      want: 'downloading 38 kB at 2 kB/s and uploading 26 kB at 2 kB/s takes 32 s, the deadline is 30 s; Int4 would take 20 s',
    },
    {
      link: { bandwidth: '2k' },
      model: SMALL,
      encoding: { download: 'Full' },
      deadline: 15,
      want: 'downloading 38 kB at 2 kB/s takes 19 s, the deadline is 15 s; no codec is enough, so raise the deadline to 19 s plus the time for training',
    },
  ])('says for $link and $deadline s: $want', ({ link, model = CNN, encoding = FLOAT32, deadline, want }) => {
    expect(explainTooSlow({ link: resolveLink(link), model, encoding }, deadline)).toBe(want)
  })

  it('does not round an excess away', () => {
    const input = {
      link: resolveLink({ bandwidth: '1G', uploadBandwidth: '11k' }),
      model: CNN,
      encoding: FLOAT32,
    }
    expect(explainTooSlow(input, 600)).toContain('takes 605 s, the deadline is 10 min')
  })
})

it('formats sizes and times at the edges of their units', () => {
  expect([0, 999, 999_600, 9_960].map(formatSize)).toStrictEqual(['0 B', '999 B', '1 MB', '10 kB'])
  expect([0.02, 119, 120, 9000].map(formatSeconds)).toStrictEqual(['0.1 s', '119 s', '2 min', '2.5 h'])
  expect([150, 600, 7200].map(formatDeadline)).toStrictEqual(['150 s', '10 min', '2 h'])
})
