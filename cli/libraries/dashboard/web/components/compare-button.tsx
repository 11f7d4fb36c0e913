import { Button } from '@mantine/core'
import type { ReactNode } from 'react'
import { Link } from 'wouter'
import { toComparePath } from '../data/paths.ts'
import { useSelection } from './campaign-table.tsx'

/** Opens the campaigns that are selected in a CampaignTable. */
export function CompareButton(): ReactNode {
  const selection = useSelection()
  return (
    <Button
      component={Link}
      href={toComparePath(selection)}
      size="xs"
      variant={selection.length > 0 ? 'filled' : 'default'}
    >
      {selection.length > 0 ? `Compare ${selection.length} selected` : 'Compare…'}
    </Button>
  )
}
