import type { ReactNode } from 'react'
import { Link } from 'wouter'
import { pluralize } from '#dashboard/display/format.ts'
import type { Model } from '#insights/snapshot.ts'
import { Card } from '../components/layout.tsx'
import { Age } from '../components/time.tsx'
import { toPath, toRef } from '../data/paths.ts'

export function Retraining({ model }: { model: Model }): ReactNode {
  if (!model.spec.retraining) return null
  const { federatedRoundRef, schedule, timeZone, drift } = model.spec.retraining
  const { nextTime, driftedNodes = 0, last } = model.status?.retraining ?? {}
  const link = (name: string): ReactNode => (
    <Link href={toPath('campaigns', { ...toRef(model), name })}>{name}</Link>
  )
  return (
    <Card
      title="Drift and retraining"
      description={<>Retraining starts a copy of {link(federatedRoundRef.name)}.</>}
    >
      <ul>
        {drift && (
          <li>{`When ${drift.nodesPercent}% of the nodes drift. Drifted now: ${pluralize(driftedNodes, 'node')}.`}</li>
        )}
        {schedule && (
          <li>
            On the schedule <code>{schedule}</code> ({timeZone}). Next: <Age time={nextTime} />.
          </li>
        )}
        {last && (
          <li>
            Last, <Age time={last.time} />: {last.federatedRound && link(last.federatedRound)} {last.message}
          </li>
        )}
      </ul>
    </Card>
  )
}
