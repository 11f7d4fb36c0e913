import { expect, it } from 'vitest'
import { minimalProfile } from '#crds/testing/manifests.ts'
import { aCampaign } from '#operator/testing/builders.ts'
import { selectSubjects } from './campaign.ts'
import { aNodeObject, aSubject } from './testing/subject.ts'

it('probes an evaluator with its own data set, however many participants are left out', () => {
  const evaluators = { profiles: ['center'], dataset: 'held' }
  const campaign = aCampaign({ dataset: 'rows', participants: { profiles: ['all'] }, evaluators })
  const toProfile = (name: string, matchLabels: object, dataset: string) => ({
    ...minimalProfile({
      nodeSelector: { matchLabels },
      datasets: [{ name: dataset, hostPath: `/srv/${dataset}.csv`, labelColumns: ['y'] }],
    }),
    metadata: { name, namespace: campaign.namespace },
  })
  const profiles = [toProfile('center', { name: 'pi-7' }, 'held'), toProfile('all', {}, 'rows')]
  const nodes = Array.from({ length: 30 }, (_, index) => `pi-${index}`).map((name) => ({
    ...aNodeObject(),
    metadata: { name, labels: { name } },
  }))
  const { subjects, total } = selectSubjects(
    { round: {}, profiles } as never,
    aSubject({ campaign }),
    nodes,
    {},
  )
  expect([subjects.length, total]).toEqual([21, 30])
  expect(subjects.filter(({ node }) => node.metadata.name === 'pi-7')).toMatchObject([
    { isEvaluator: true, dataset: { hostPath: '/srv/held.csv' }, campaign: { spec: { dataset: 'held' } } },
  ])
})
