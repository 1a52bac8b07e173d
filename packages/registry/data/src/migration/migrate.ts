/**
 * Brings a store to the current format. The store of the earlier format stays beside it. See docs/upgrading.md.
 *
 * Format 1 is converted into a draft, and two renames put the draft in place. Before the first, the store is unchanged
 * and the next start begins again. After the first, the draft is complete and the next start does the second. Later
 * formats are copied, and then get their new mark in one write.
 */
import { existsSync, lstatSync, readlinkSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { type Log, StoreError } from '@rollcall/core'
import { renameWithRetries, syncFolder } from '@rollcall/identity/node'
import { copyStore, type RawRow, STORE_FORMAT, StoreView, writeRows } from '@rollcall/store-level'
import { migrationMarks, ORIGIN_KEY, StoreConversion } from './convert-store.ts'
import { detectFormat } from './detect-format.ts'

/** Folder that is being written, and is deleted after a crash. */
const draftOf = (location: string): string => `${location}.draft`
/** Complete result of a migration that is not in place yet. */
const resultOf = (location: string): string => `${location}.migrated`

/** Returns the folder with the data of the store, also if a migration was interrupted between its renames. */
export const currentFolder = (path: string): string => {
  const location = linkTarget(path)
  return !existsSync(location) && existsSync(resultOf(location)) ? resultOf(location) : location
}

/** A store can be a link to another volume, on which it must stay. */
const linkTarget = (path: string): string =>
  lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() ? resolve(dirname(path), readlinkSync(path)) : path

/**
 * Checks the files of a store, and migrates it if it has an earlier format. Changes nothing if it is unreadable.
 * @throws StoreError `locked`, `corrupt`, `too_new` or `unavailable`.
 */
export const prepareStore = async (path: string, log: Log | undefined): Promise<void> => {
  try {
    const location = linkTarget(path)
    if (currentFolder(location) !== location) await moveDurably(resultOf(location), location)
    const view = await StoreView.open(location)
    if (view === undefined) return
    const marks = await prepare(view, location, log).finally(() => view.close())
    if (marks.length > 0) await writeRows(location, [marks])
  } catch (error) {
    if (error instanceof StoreError || !(error instanceof Error)) throw error
    throw new StoreError('unavailable', `the migration failed: ${error.message}`, { cause: error })
  }
}

/** Does all that needs the lock of the view. Returns the rows that remain to be written. */
const prepare = async (view: StoreView, location: string, log: Log | undefined): Promise<readonly RawRow[]> => {
  const from = await detectFormat(view)
  if (view.droppedBytes > 0) {
    log?.warn('skipped damaged writes in the log of the store; the next sync restores them', {
      bytes: view.droppedBytes,
    })
  }
  await view.removeLeftovers()
  if (from === STORE_FORMAT) return []
  const marks = from === 1 ? [] : migrationMarks(from, await view.get('meta', ORIGIN_KEY))
  log?.info(`migrating the store from format ${from} to format ${STORE_FORMAT}`, { store: location })
  const [draft, kept] = [draftOf(location), freeName(`${location}.format-${from}`)]
  for (const leftover of [draft, resultOf(location)]) await rm(leftover, { recursive: true, force: true })
  try {
    if (from === 1) await convert(view, { location, kept }, log)
    else {
      await copyStore(location, draft)
      await moveDurably(draft, kept)
    }
  } finally {
    await rm(draft, { recursive: true, force: true })
  }
  log?.info(`kept the store of format ${from} as the way back; delete it when the upgrade is complete`, {
    folder: kept,
  })
  return marks
}

const convert = async (
  view: StoreView,
  { location, kept }: { readonly location: string; readonly kept: string },
  log: Log | undefined,
): Promise<void> => {
  const draft = draftOf(location)
  let inherited = 0
  const conversion = new StoreConversion(view, ({ id, reason }) => {
    inherited++
    log?.warn(`inherited data stays on this node: ${reason}`, { id })
  })
  await mkdir(draft, { mode: 0o700 })
  await writeRows(draft, conversion.pages())
  await moveDurably(draft, resultOf(location))
  await view.moveStore(kept)
  await moveDurably(resultOf(location), location)
  log?.info('converted the store', { entries: conversion.entries, inherited })
}

const moveDurably = async (from: string, to: string): Promise<void> => {
  await syncFolder(from)
  await renameWithRetries(from, to)
  await syncFolder(dirname(to))
}

/** Never replaces the way back of an earlier attempt. */
const freeName = (path: string): string => {
  let free = path
  for (let number = 2; existsSync(free); number++) free = `${path}.${number}`
  return free
}
