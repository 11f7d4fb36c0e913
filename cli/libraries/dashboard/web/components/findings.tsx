// What needs attention: each root cause with its evidence and the next step.
import { Button } from '@mantine/core'
import { useClipboard } from '@mantine/hooks'
import { type ReactNode, use } from 'react'
import { Link } from 'wouter'
import { formatCount, toWords } from '#dashboard/display/format.ts'
import type { Finding, NodeGroup, Subject } from '#insights/finding.ts'
import { IsFolder } from '../data/is-folder.ts'
import { findSubjectPath } from '../data/paths.ts'
import { Paged } from './data-table.tsx'
import { Card } from './layout.tsx'
import { getTone, State } from './state.tsx'
import { Age } from './time.tsx'

const KINDS: Record<Subject['kind'], string> = {
  FederatedRound: 'Campaign',
  EdgeModel: 'Model',
  DeviceProfile: 'Profile',
  PrivacyBudget: 'Budget',
  Hub: 'Hub',
  Operator: 'Operator',
}
const MAX_NAMED = 5

interface Props {
  findings: readonly Finding[]
  /** The object of the page, if it has one. */
  about?: Subject | undefined
}

export function Findings({ findings, about }: Props): ReactNode {
  const { problems = [], notices = [] } = Object.groupBy(findings, ({ severity }) =>
    severity === 'Info' ? 'notices' : 'problems',
  )
  return (
    <>
      <List title="Needs attention" parameter="findings" size={4} findings={problems} about={about} />
      <List title="Notices" parameter="notices" size={2} findings={notices} about={about} />
    </>
  )
}

function List({
  title,
  parameter,
  size,
  findings,
  about,
}: Props & { title: string; parameter: string; size: number }): ReactNode {
  if (findings.length === 0) return null
  return (
    <Card title={title}>
      <Paged label={parameter} items={findings} size={size} parameter={parameter}>
        {(items) => (
          <ul className="findings">
            {items.map((finding) => (
              <FindingItem key={finding.id} finding={finding} about={about} />
            ))}
          </ul>
        )}
      </Paged>
    </Card>
  )
}

function isSame(one: Subject, other: Subject | undefined): boolean {
  return one.kind === other?.kind && one.namespace === other.namespace && one.name === other.name
}

function FindingItem({ finding, about }: { finding: Finding; about: Subject | undefined }): ReactNode {
  const { severity, object, reason, since, cause, detail, nodes, affected, next, command } = finding
  const here = affected.find((effect) => isSame(effect.object, about))
  const others = affected.filter((effect) => effect !== here).map((effect) => effect.object)
  return (
    <li data-tone={getTone(severity)}>
      <div>
        <div className="finding-title">
          <State state={severity} />
          <h3>{toWords(reason)}</h3>
          <span className="muted">
            <SubjectLink subject={object} />
            {since && (
              <>
                {' · '}
                <Age time={since} />
              </>
            )}
          </span>
        </div>
        <p>{cause}</p>
        {detail && <p className="muted small">{detail}</p>}
        {nodes.map((group) => (
          <p key={group.reason} className="muted small">
            {describeGroup(group)}
          </p>
        ))}
        {here?.detail && <p className="muted small">{`Effect here: ${here.detail}`}</p>}
        {others.length > 0 && <Affected subjects={others} />}
      </div>
      <div className="next-step">
        <p>
          <b>Next step:</b> {next} {here?.next}
        </p>
        {command && <Command command={command} />}
      </div>
    </li>
  )
}

function describeRest(count: number): string {
  return count > MAX_NAMED ? ` and ${formatCount(count - MAX_NAMED)} more` : ''
}

function describeGroup({ reason, nodes, message }: NodeGroup): string {
  const names = nodes.slice(0, MAX_NAMED).join(', ') + describeRest(nodes.length)
  return `${toWords(reason)} on ${names}${message ? `: ${message}` : ''}`
}

function Affected({ subjects }: { subjects: readonly Subject[] }): ReactNode {
  return (
    <p className="muted small">
      Also affects:{' '}
      {subjects.slice(0, MAX_NAMED).map((subject, index) => (
        <span key={index}>
          {index > 0 && ', '}
          <SubjectLink subject={subject} />
        </span>
      ))}
      {describeRest(subjects.length)}
    </p>
  )
}

function SubjectLink({ subject }: { subject: Subject }): ReactNode {
  const path = findSubjectPath(subject)
  if (path === undefined) return KINDS[subject.kind]
  if (use(IsFolder)) return `${KINDS[subject.kind]} ${subject.name}`
  return (
    <>
      {KINDS[subject.kind]} <Link href={path}>{`${subject.namespace}/${subject.name}`}</Link>
    </>
  )
}

function Command({ command }: { command: string }): ReactNode {
  const { copy, copied, error } = useClipboard()
  return (
    <div className="command">
      <code>{command}</code>
      <Button variant="default" size="compact-xs" aria-live="polite" onClick={() => copy(command)}>
        {error ? 'Cannot copy' : copied ? 'Copied' : 'Copy'}
      </Button>
    </div>
  )
}
