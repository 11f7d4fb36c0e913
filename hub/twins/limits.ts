// The limits of the twins API that an administrator may change: the chart's `twins.limits`.
import * as z from 'zod'

export const TwinsLimits = z
  .strictObject({
    requestsPerSecond: z
      .int()
      .min(1)
      .max(10_000)
      .default(100)
      .describe(
        'Requests per second of one service account, with bursts of twice as many. Also limits the requests from one address that have no recently verified token.',
      ),
    readers: z
      .int()
      .min(1)
      .max(10_000)
      .default(512)
      .describe(
        'Open streams and unfinished pages. Also limits the connections from one address; all addresses together may have twice as many.',
      ),
    readersPerAccount: z
      .int()
      .min(1)
      .max(10_000)
      .default(256)
      .describe('Open streams and unfinished pages of one service account.'),
  })
  .prefault({})
  .describe('Limits of the twins API. A request beyond them gets status 429.')
export type TwinsLimits = z.output<typeof TwinsLimits>
