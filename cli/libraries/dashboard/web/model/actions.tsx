// The buttons that control a rollout. Nothing is sent until the user has confirmed the sentence that the server offered.
import { Button, Modal } from '@mantine/core'
import { type ReactNode, use, useEffect, useRef, useState } from 'react'
import {
  type ActionName,
  type ActionOffer,
  type ActionRequest,
  type ActionResult,
  type Ref,
  ROUTES,
} from '#dashboard/api.ts'
import type { Problem } from '../data/client.ts'
import { ClientContext } from '../data/use-document.ts'
import { Banner } from '../shell/page.tsx'

const LABELS: Record<ActionName, string> = {
  pause: 'Pause',
  resume: 'Resume',
  promote: 'Promote',
  abort: 'Abort',
  rollback: 'Roll back',
}
const DESTRUCTIVE: ReadonlySet<ActionName> = new Set(['abort', 'rollback'])
/** A result that stayed would soon contradict the rollout's state. */
const RESULT_MS = 15_000

interface Props {
  target: Ref
  offers: ActionOffer[]
}

export function Actions({ target, offers }: Props): ReactNode {
  // A copy, so that an update cannot change what the user is about to confirm.
  const [offer, setOffer] = useState<ActionOffer>()
  const [result, setResult] = useState('')
  const opener = useRef<HTMLElement>(undefined)
  const group = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const timer = setTimeout(() => setResult(''), RESULT_MS)
    return () => clearTimeout(timer)
  }, [result])
  const close = (message?: string): void => {
    setOffer(undefined)
    setResult(message ?? '')
    // A button disappears once its action has taken effect.
    ;(message === undefined && opener.current?.isConnected ? opener.current : group.current)?.focus()
  }
  return (
    <div className="actions" role="group" aria-label="Rollout actions" ref={group} tabIndex={-1}>
      <div className="controls">
        {offers.map((each) => (
          <Button
            key={each.action}
            size="xs"
            variant="default"
            data-tone={DESTRUCTIVE.has(each.action) ? 'bad' : undefined}
            onClick={(event) => {
              opener.current = event.currentTarget
              setOffer(each)
            }}
          >
            {LABELS[each.action]}
          </Button>
        ))}
      </div>
      <p role="status" className="small">
        {result}
      </p>
      {offer && <Confirmation target={target} offer={offer} onClose={close} />}
    </div>
  )
}

function describeFailure({ reason, message }: Problem): string {
  return reason === 'Disconnected' ? `${message} The change may have been applied nevertheless.` : message
}

function Confirmation({
  target,
  offer,
  onClose,
}: {
  target: Ref
  offer: ActionOffer
  onClose: (result?: string) => void
}): ReactNode {
  const client = use(ClientContext)
  const [isSending, setSending] = useState(false)
  const [problem, setProblem] = useState<Problem>()
  const { action, state, effect } = offer
  const canSend = !isSending && problem?.reason !== 'Changed'
  const send = async (): Promise<void> => {
    if (!canSend) return
    setSending(true)
    const reply = await client<ActionResult>(ROUTES.action(target), {
      body: { action, state } satisfies ActionRequest,
    })
    setSending(false)
    if (reply.type === 'document') onClose(reply.document.message)
    else if (reply.type === 'problem') setProblem(reply.problem)
  }
  // A request that is on its way cannot be canceled, and its result must be seen.
  const cancel = (): void => {
    if (!isSending) onClose()
  }
  // Locking the scroll position would insert a style element, which the content security policy forbids.
  return (
    <Modal.Root opened centered lockScroll={false} returnFocus={false} onClose={cancel}>
      <Modal.Overlay />
      <Modal.Content>
        <Modal.Body className="dialog">
          <Modal.Title>{`${LABELS[action]} ${target.namespace}/${target.name}?`}</Modal.Title>
          <p>{effect}</p>
          {problem && <Banner tone="bad">{describeFailure(problem)}</Banner>}
          <div className="controls">
            <Button variant="default" data-autofocus aria-disabled={isSending} onClick={cancel}>
              Cancel
            </Button>
            <Button
              color={DESTRUCTIVE.has(action) ? 'red' : 'blue'}
              aria-disabled={!canSend}
              onClick={() => {
                send().catch(reportError)
              }}
            >
              {isSending ? 'Sending…' : LABELS[action]}
            </Button>
          </div>
        </Modal.Body>
      </Modal.Content>
    </Modal.Root>
  )
}
