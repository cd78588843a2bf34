import type { OwnProjectView, ProjectView } from '@askee/client'
import { toBase64 } from '@askee/core'
import { completeWebAddress, formatCount, formatDuration, formatLocalTime } from '@askee/core/text'
import { type NewsItem, PROJECT_LIMITS, type Profile } from '@askee/projects/content'
import { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { printHint } from '../../terminal/hints.ts'
import { escapeTerminalText, printResult } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { readFileArgument, readTextArgument } from '../files.ts'

interface SetOptions extends ClientOptions {
  about?: string
  aboutFile?: string
  website?: string | false
  picture?: string | false
}

export function createProjectCommand(): Command {
  return new Command('project')
    .description(
      "publish your project's picture, description and news, or read those of projects that you help",
    )
    .addCommand(setCommand())
    .addCommand(newsCommand())
    .addCommand(removeNewsCommand())
    .addCommand(showCommand())
    .addCommand(listCommand())
}

function setCommand(): Command {
  return createClientCommand('set')
    .description('change what your invitations, their pages and their posters lead with')
    .option(
      '--about <text>',
      `a few paragraphs of plain text, at most ${PROJECT_LIMITS.aboutLength} characters`,
    )
    .option('--about-file <file>', 'the same from a file, with blank lines between paragraphs')
    .option('--website <address>', 'an https address', completeWebAddress)
    .option('--no-website', 'remove the website')
    .option('--picture <file>', 'a PNG or JPEG picture; it is shrunk and loses its metadata')
    .option('--no-picture', 'remove the picture')
    .action(async (options: SetOptions) => {
      const { aboutFile, website, picture } = options
      const about = aboutFile === undefined ? options.about : await readParagraphs(aboutFile)
      if ([about, website, picture].every((value) => value === undefined))
        throw usageError('name what to change: --about, --about-file, --website or --picture')
      const project = await createClient(options).setProfile({
        about,
        website: website === false ? null : website,
        picture: picture === false ? null : await readPicture(picture),
      })
      printResult(options, project, formatOwnProject)
      printHint('A page that you publish yourself must be written again: askee invite page')
    })
}

function newsCommand(): Command {
  return createClientCommand('news')
    .description('publish news to your volunteers')
    .argument('<text>', `plain text, at most ${PROJECT_LIMITS.newsLength} characters`)
    .option('--picture <file>', 'a PNG or JPEG picture')
    .action(async (text: string, options: ClientOptions & { picture?: string }) => {
      const item = await createClient(options).publishNews({
        text,
        picture: await readPicture(options.picture),
      })
      printResult(
        options,
        item,
        `news ${item.id} is published; volunteers who are online get it within an hour`,
      )
    })
}

function removeNewsCommand(): Command {
  return createClientCommand('remove-news')
    .description('remove a news item')
    .argument('<id>', 'its id from askee project show')
    .action(async (id: string, options: ClientOptions) => {
      printResult(options, await createClient(options).removeNews(id), `news ${id} is removed`)
    })
}

function showCommand(): Command {
  return createClientCommand('show')
    .description('show your profile and news')
    .action(async (options: ClientOptions) => {
      printResult(options, await createClient(options).ownProject(), formatOwnProject)
    })
}

function listCommand(): Command {
  return createClientCommand('list')
    .description('list the projects that this computer helps, with its totals, their progress and their news')
    .action(async (options: ClientOptions) => {
      const projects = await createClient(options).refreshProjects()
      printResult(
        options,
        projects,
        projects.map(formatProject).join('\n\n') || 'this computer has helped no project yet',
      )
    })
}

/** Joins the lines of each paragraph of a text file. */
async function readParagraphs(path: string): Promise<string> {
  const text = await readTextArgument(path)
  if (/\0|^\{\\rtf|^%PDF/.test(text)) throw usageError(`${path} is not plain text: save it as text in UTF-8`)
  const paragraphs = text.replace(/\r\n?/g, '\n').split(/\n\s*\n/)
  return paragraphs.map((paragraph) => paragraph.replace(/\s+/g, ' ')).join('\n')
}

/** Shrinks the picture here, because decoding a photograph would block the agent for seconds. */
async function readPicture(path: string | undefined): Promise<string | undefined> {
  if (path === undefined) return undefined
  const { convertPicture } = await import('@askee/projects/picture')
  return toBase64(convertPicture(await readFileArgument(path)))
}

const indent = (text: string): string[] => text.split('\n').map((line) => `  ${escapeTerminalText(line)}`)

function formatProfile(profile: Profile | null): string[] {
  return [profile?.about, profile?.website].flatMap((text) => (text ? indent(text) : []))
}

function formatNews({ id, published, text, picture }: NewsItem): string[] {
  return [
    `news ${id}, ${formatLocalTime(published)}${picture === null ? '' : ', with a picture'}`,
    ...indent(text),
  ]
}

function formatOwnProject({ profile, news }: OwnProjectView): string {
  const heading =
    profile === null ? 'no profile' : `profile${profile.picture === null ? '' : ', with a picture'}`
  return [heading, ...formatProfile(profile), ...news.flatMap(formatNews)].join('\n')
}

function formatProject({ node, name, profile, news, jobs, totals, rating, lastVote }: ProjectView): string {
  const title = name === null ? node : `"${escapeTerminalText(name)}"`
  const jobLines = jobs.map(({ purpose, contributed, progress, ended }) => {
    const running = progress === null ? '' : `; ${progress.done} of ${progress.tasks} are done`
    const state = ended === null ? running : '; it has ended. Thank you'
    return `job "${escapeTerminalText(purpose)}": ${formatCount(contributed, 'task')} here${state}`
  })
  return [
    `${title}: ${formatCount(totals.tasks, 'task')}, ${formatDuration(totals.cpuTimeMs)} of CPU time`,
    ...(rating ? [formatRating(rating)] : []),
    ...(lastVote ? [formatVote(lastVote)] : []),
    ...formatProfile(profile),
    ...jobLines,
    ...news.flatMap(formatNews),
  ].join('\n')
}

function formatRating(rating: NonNullable<ProjectView['rating']>): string {
  if (rating === 'unsupported') return "reputation: the project's version of Askee does not report it"
  return rating.reputation === 0
    ? `zone: ${rating.zone}`
    : `reputation: about ${rating.reputation.toFixed(2)}, ${rating.zone}`
}

function formatVote({ index, verdict, others }: NonNullable<ProjectView['lastVote']>): string {
  const agreement = others === null ? '' : `; ${formatCount(others, 'other')} got the same answer`
  return `last vote: task ${index + 1}, ${verdict}${agreement}`
}
