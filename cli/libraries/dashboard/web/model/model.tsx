// A model: its rollout, the nodes that serve it, and its versions.
import type { ReactNode } from 'react'
import { appendCoverage } from '#crds/common/coverage.ts'
import { type ModelPage, type Ref, ROUTES } from '#dashboard/api.ts'
import { formatCount, NONE, pluralize } from '#dashboard/display/format.ts'
import type { ModelNodePage } from '#federation/wire/node-pages.ts'
import type { Model as EdgeModel } from '#insights/snapshot.ts'
import { Details, Events } from '../components/activity.tsx'
import { CampaignTable } from '../components/campaign-table.tsx'
import { CompareButton } from '../components/compare-button.tsx'
import { Findings } from '../components/findings.tsx'
import { Fraction, Stat, Stats } from '../components/layout.tsx'
import { State } from '../components/state.tsx'
import { Age } from '../components/time.tsx'
import { useDocument } from '../data/use-document.ts'
import { useFilteredNodes } from '../nodes/use-nodes.ts'
import { Page, PageHeader } from '../shell/page.tsx'
import { Actions } from './actions.tsx'
import { Retraining } from './retraining.tsx'
import { Rollout } from './rollout.tsx'
import { Serving } from './serving.tsx'
import { Versions } from './versions.tsx'

export function Model({ target }: { target: Ref }): ReactNode {
  const live = useDocument<ModelPage>(ROUTES.model(target))
  return <Page live={live}>{(page) => <Content target={target} page={page} />}</Page>
}

function Content({ target, page }: { target: Ref; page: ModelPage }): ReactNode {
  const { model, readOnly } = page
  const { metadata, spec, status = {} } = model
  const nodes = useFilteredNodes<ModelNodePage>('models', target)
  return (
    <>
      <PageHeader
        context={`Model in ${target.namespace}`}
        title={target.name}
        state={<State state={status.phase ?? 'Pending'} />}
        facts={[
          status.format ?? 'ONNX',
          status.parameterCount !== undefined && pluralize(status.parameterCount, 'parameter'),
          <>
            Created <Age time={metadata.creationTimestamp} />
          </>,
          readOnly,
        ]}
        actions={<Actions target={target} offers={page.actions} />}
      />
      <Totals model={model} drifted={nodes.data?.drifted} />
      <Findings findings={page.findings} about={{ ...target, kind: 'EdgeModel' }} />
      <Rollout model={model} />
      <Versions target={target} model={model} campaigns={page.campaigns} />
      <Serving model={model} nodes={nodes} />
      <Retraining model={model} />
      <CampaignTable
        title="Campaigns"
        campaigns={page.campaigns}
        empty="No campaign has used this model."
        controls={<CompareButton />}
      />
      <Events {...page} />
      <Details spec={spec} conditions={status.conditions} />
    </>
  )
}

function toName(version: number | undefined): string {
  return version === undefined ? NONE : `v${version}`
}

function Totals({
  model: { status = {} },
  drifted,
}: {
  model: EdgeModel
  drifted: number | undefined
}): ReactNode {
  const { rollout, latestVersion = NONE, metric = NONE, metricName = 'Metric' } = status
  const [updated, serving] = (status.updated ?? '').split('/').map(Number)
  const drift = drifted ?? status.retraining?.driftedNodes
  return (
    <Stats>
      {rollout ? (
        <>
          <Stat
            label="Stable version"
            value={toName(rollout.stableVersion)}
            note={rollout.previousVersion && `Previously ${toName(rollout.previousVersion)}`}
          />
          <Stat
            label="Candidate"
            value={toName(rollout.candidateVersion)}
            note={rollout.step && `Step ${rollout.step.replace('/', ' of ')}`}
          />
        </>
      ) : (
        <Stat label="Latest version" value={latestVersion} />
      )}
      <Fraction
        label={`Nodes on ${status.latestVersion ?? 'the target'}`}
        value={updated}
        total={serving}
        tone={updated === serving ? 'good' : 'busy'}
      />
      <Stat
        label="Metric"
        value={metric}
        note={status.metric && appendCoverage(`${metricName} of ${latestVersion}`, status.metricCoverage)}
      />
      <Stat
        label="Drifted nodes"
        value={formatCount(drift)}
        tone={drift ? 'warn' : undefined}
        note="Among those with data"
      />
    </Stats>
  )
}
