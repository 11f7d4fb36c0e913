// What a site knows about a campaign when it has reviewed it.
import type { SiteAssignment } from '#federation/sites/documents.ts'
import { toPolicy } from '../policy.ts'
import type { ReviewFacts } from '../review/facts.ts'
import { readProposal } from '../review/proposal.ts'

export function toFacts(assignment: SiteAssignment, visits: object = {}, others: object = {}): ReviewFacts {
  const policy = toPolicy({ datasets: { visits: { path: '/srv/v.csv', ...visits } }, ...others })
  return {
    proposal: readProposal(assignment),
    policy,
    dataset: policy.datasets.get('visits')!,
    files: { dir: '/srv', path: '/srv/v.csv', files: undefined, configuration: '{}' },
    model: {
      digest: 'm',
      operators: '1 Gemm',
      parameters: 6,
      sumLengths: { first: 6150, later: 5850 },
      layout: '',
      graphs: {},
      file: 'm.onnx',
      dir: '',
    },
    trainer: undefined,
    budget: '',
  }
}
