// A campaign, live, deleted or from a kept run.
import { Button } from '@mantine/core'
import type { ReactNode } from 'react'
import { Link } from 'wouter'
import { type CampaignPage, type CampaignRef, ROUTES } from '#dashboard/api.ts'
import { getTask } from '#federation/campaign-types.ts'
import { toPlainMetric } from '#insights/evaluators.ts'
import { Details, Events } from '../components/activity.tsx'
import { ModelLink } from '../components/campaign-table.tsx'
import { Findings } from '../components/findings.tsx'
import { Columns } from '../components/layout.tsx'
import { State } from '../components/state.tsx'
import { Age } from '../components/time.tsx'
import { toCampaignKey, toComparePath } from '../data/paths.ts'
import { useDocument } from '../data/use-document.ts'
import { Banner, Page, PageHeader } from '../shell/page.tsx'
import { Curves, Traffic } from './curves.tsx'
import { Data, Remarks } from './data.tsx'
import { EvaluationCards } from './evaluation.tsx'
import { ExplanationCards } from './explanation.tsx'
import { Nodes } from './nodes.tsx'
import { Clipping, Privacy } from './privacy.tsx'
import { Statistics } from './statistics.tsx'
import { Totals } from './totals.tsx'
import { Tree } from './tree.tsx'
import { VerdictCard } from './verdict.tsx'

export function Campaign({ target }: { target: CampaignRef }): ReactNode {
  return (
    <Page live={useDocument<CampaignPage>(ROUTES.campaign(target))}>{(page) => <Content page={page} />}</Page>
  )
}

function Content({ page }: { page: CampaignPage }): ReactNode {
  const { row, campaign, record } = page
  const { hasUpdates, hasMetrics } = getTask(row.task)
  return (
    <>
      <Header page={page} />
      <Circumstances page={page} />
      {page.verdict && <VerdictCard verdict={page.verdict} />}
      <Totals page={page} />
      <Findings findings={page.findings} about={{ ...row.ref, kind: 'FederatedRound' }} />
      <Privacy page={page} />
      <ExplanationCards page={page} />
      {hasUpdates && <Curves page={page} />}
      {hasMetrics ? <EvaluationCards page={page} /> : <Statistics page={page} />}
      {hasUpdates && <Traffic page={page} />}
      <Clipping page={page} />
      {campaign && (
        <>
          <Tree campaign={campaign} />
          <Nodes campaign={campaign} metric={row.metric && toPlainMetric(row.metric.name)} />
          <Columns>
            {!campaign.spec.privacy && <Data data={campaign.status?.data} />}
            <Remarks status={campaign.status ?? {}} />
          </Columns>
          <Events {...page} />
        </>
      )}
      <Details
        spec={campaign?.spec ?? record?.spec.campaign.spec}
        conditions={campaign?.status?.conditions}
      />
    </>
  )
}

function Header({ page: { row, campaign, record, run } }: { page: CampaignPage }): ReactNode {
  const { namespace } = row.ref
  const spec = campaign?.spec ?? record?.spec.campaign.spec ?? {}
  const growsTrees = spec.trainer?.type === 'Trees'
  const strategy = getTask(row.task).hasUpdates && !growsTrees && spec.aggregation?.strategy.type
  return (
    <PageHeader
      context={`${row.task} campaign in ${run ? `run ${run.number}` : namespace}`}
      title={row.name}
      state={<State state={row.phase} />}
      facts={[
        row.model && (
          <>
            Model <ModelLink row={row} />
          </>
        ),
        run?.command === 'simulate' && 'Simulated, with virtual times',
        spec.dataset && `Data set ${spec.dataset}`,
        strategy && `Strategy ${strategy}`,
        growsTrees && 'Boosted trees',
        spec.trainer?.container && `Trainer ${spec.trainer.container.image}`,
        row.createdAt && (
          <>
            Created <Age time={row.createdAt} />
          </>
        ),
      ]}
      actions={
        <Button component={Link} href={toComparePath([toCampaignKey(row.ref)])} size="xs" variant="default">
          Compare with…
        </Button>
      }
    />
  )
}

function Circumstances({ page: { campaign, record, run } }: { page: CampaignPage }): ReactNode {
  if (run) return run.notice && <Banner tone="warn">{run.notice}.</Banner>
  if (!campaign) {
    const reason = record?.spec.reason
    return (
      <Banner tone="neutral" title="This campaign was deleted.">
        {reason && `It ended with ${reason}. `}Its record remains, without nodes and events.
      </Banner>
    )
  }
  if (campaign.metadata.deletionTimestamp) return <Banner tone="warn">This campaign is being deleted.</Banner>
  return campaign.status?.restarted && <Banner tone="neutral">{campaign.status.restarted}</Banner>
}
