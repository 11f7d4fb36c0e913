import type { ModelState } from '#federation/wire/generated/tributary.ts'

/** Returns a version that has come from elsewhere since the campaign's base version, and was not rolled back. */
export function findNewerVersion(
  lineage: Pick<ModelState, 'versions' | 'rollout'> | undefined,
  campaignUid: string,
  baseVersion: number,
): number | undefined {
  return lineage?.versions.find(
    ({ version, campaign }) =>
      version > baseVersion && campaign !== campaignUid && !lineage.rollout?.refused.includes(version),
  )?.version
}
