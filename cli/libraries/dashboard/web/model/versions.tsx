// The versions of a model, and where each came from.
import { Button } from '@mantine/core'
import type { ReactNode } from 'react'
import { Link } from 'wouter'
import { formatCoverage } from '#crds/common/coverage.ts'
import { describeGuarantee, describeUnprotected } from '#crds/edge-model/privacy-text.ts'
import { type CampaignRow, type Ref, ROUTES } from '#dashboard/api.ts'
import { readMetric } from '#dashboard/display/curves.ts'
import { formatBytes, formatCount, formatNoisy, NONE, pluralize } from '#dashboard/display/format.ts'
import type { VersionPage } from '#federation/wire/subresources.ts'
import type { Model } from '#insights/snapshot.ts'
import { type Column, PlainTable } from '../components/data-table.tsx'
import { Card, Lines, Notes } from '../components/layout.tsx'
import { State } from '../components/state.tsx'
import { Age } from '../components/time.tsx'
import { toPath } from '../data/paths.ts'
import { setQuery, useQuery } from '../data/use-query.ts'
import { useDetail } from '../nodes/use-nodes.ts'
import { chooseMetrics, findTrainer, listStatusVersions, shortenDigest, type Version } from './lineage.ts'

const VERSIONS_PER_PAGE = 10

interface Props {
  target: Ref
  model: Model
  campaigns: CampaignRow[]
}

export function Versions({ target, model, campaigns }: Props): ReactNode {
  const before = Number(useQuery('before')) || undefined
  const { data, unavailable } = useDetail<VersionPage>(
    ROUTES.versions(target, { before, limit: VERSIONS_PER_PAGE }),
  )
  const versions = data?.items ?? listStatusVersions(model)
  const metrics = chooseMetrics(versions, 2).map((name): Column<Version> => ({
    title: name,
    isNumeric: true,
    cell: (version) =>
      formatNoisy(readMetric(version.metrics, name) ?? undefined, version.privacy?.metricError),
  }))
  const turn = (label: string, to: number | undefined, isDisabled: boolean): ReactNode => (
    <Button
      size="xs"
      variant="default"
      disabled={isDisabled}
      onClick={() => setQuery({ before: String(to ?? '') })}
    >
      {label}
    </Button>
  )
  const controls = (before ?? data?.before) !== undefined && (
    <>
      {turn('Newest', undefined, before === undefined)}
      {turn('Older', data?.before, data?.before === undefined)}
    </>
  )
  return (
    <Card title="Versions and lineage" controls={controls}>
      <PlainTable<Version>
        label="Versions"
        rows={versions}
        rowKey={({ version }) => String(version)}
        empty={before === undefined ? 'The model has no version yet.' : 'There are no older versions.'}
        columns={[
          ...FIRST_COLUMNS,
          { title: 'Origin', cell: (version) => <Origin version={version} campaigns={campaigns} /> },
          versions.some(({ privacy }) => privacy) && GUARANTEE_COLUMN,
          ...metrics,
          versions.some(({ coverage }) => coverage) && {
            title: 'Metrics cover',
            cell: ({ coverage }) => (coverage ? formatCoverage(coverage) : NONE),
          },
          data !== undefined && {
            title: 'Nodes',
            isNumeric: true,
            cell: ({ nodes }) => formatCount(nodes?.count),
          },
          data !== undefined && { title: 'Size', isNumeric: true, cell: ({ size }) => formatBytes(size) },
          { title: 'Created', isNumeric: true, cell: ({ created }) => <Age time={created} /> },
        ]}
      />
      <Notes
        notes={[
          ...versions.map(({ version, warning }) => warning && `v${version}: ${warning}`),
          unavailable && `Only the latest versions, from the status. ${unavailable}`,
        ]}
      />
    </Card>
  )
}

const FIRST_COLUMNS: Column<Version>[] = [
  {
    title: 'Version',
    cell: ({ version, digest, states }) => (
      <Lines note={<code title={digest}>{shortenDigest(digest)}</code>}>
        <div className="controls">
          <b>v{version}</b>
          {states.map((state) => (
            <State key={state} state={state} />
          ))}
        </div>
      </Lines>
    ),
  },
  {
    title: 'Parent',
    cell: ({ parent }) => {
      if (!parent) return NONE
      return parent.version === undefined ? (
        <code title={parent.digest}>{shortenDigest(parent.digest)}</code>
      ) : (
        `v${parent.version}`
      )
    },
  },
]

const GUARANTEE_COLUMN: Column<Version> = {
  title: 'Guarantee',
  cell: ({ privacy }) =>
    privacy ? (
      <Lines note={describeUnprotected(privacy)}>
        {privacy.unprotected && <State state="Incomplete" tone="warn" />}
        {privacy.guarantees.map((each) => (
          <div key={describeGuarantee(each)}>{describeGuarantee(each)}</div>
        ))}
      </Lines>
    ) : (
      NONE
    ),
}

const ORIGINS: Record<string, string> = {
  Source: 'Imported',
  Push: 'Pushed',
  Promotion: 'Promoted',
  Training: 'Trained',
}

function Origin({
  version: { origin, participants, samples },
  campaigns,
}: {
  version: Version
  campaigns: CampaignRow[]
}): ReactNode {
  if (!origin) return NONE
  const { type, uri, round } = origin
  const campaign = findTrainer(origin, campaigns)
  const details = [
    uri,
    round && `round ${formatCount(round)}`,
    participants && pluralize(participants, 'node'),
    samples && pluralize(samples, 'sample'),
  ]
  return (
    <Lines note={details.filter(Boolean).join(' · ')}>
      {ORIGINS[type] ?? type}
      {campaign && (
        <>
          {' by '}
          <Link href={toPath(campaign.ref.kind, campaign.ref)}>{campaign.name}</Link>
        </>
      )}
    </Lines>
  )
}
