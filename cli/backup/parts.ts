export const PARTS = ['volume', 'objects', 'keys'] as const
export type BackupPart = (typeof PARTS)[number]
