// Asks the hub for nodes and versions. A failure is an answer too, because pages can do without these.
import type { Clock } from '#util/clock.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { DetailReader } from '#operator/runtime/detail-reader.ts'
import type { Detail } from '../../api.ts'
import { RequestError } from '../failure.ts'
import type { DetailRequest, Source } from '../source.ts'
import { RecentAnswers } from './recent-answers.ts'

const REFRESH_MS = 1_000

export function shareDetails(reader: DetailReader, clock: Clock): Source['readDetail'] {
  const answers = new RecentAnswers<Detail<unknown>>(clock, REFRESH_MS)
  return async (request) => {
    const answer = await answers.get(JSON.stringify(request), () => load(reader, request))
    if (!answer) throw new RequestError('Loading', 'Waiting for the hub.')
    return answer
  }
}

async function load(reader: DetailReader, request: DetailRequest): Promise<Detail<unknown>> {
  const { plural, subresource, query, ...ref } = request
  try {
    return {
      data: await (subresource === 'nodes' ? reader.nodes(plural, ref, query) : reader.versions(ref, query)),
    }
  } catch (error) {
    return { unavailable: toSentence(getErrorMessage(error)) }
  }
}

const toSentence = (text: string): string =>
  `${text.replace(/\.$/, '').replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase())}.`
