/** Recognizes the files that may hold a secret, by name and by content. A false alarm costs little: the user names the file. */
import { closeSync, openSync, readSync } from 'node:fs'
import { basename } from 'node:path'
import { orUndefined } from '@askee/core'
import { decodeText } from '@askee/core/text'
import { MIB } from '@askee/core/units'

const { raw } = String
const anyOf = (...patterns: string[]): RegExp => new RegExp(patterns.join('|'), 'im')

/** The hidden names that belong to data, and hold no secret. */
const HARMLESS_NAMES = [
  // Zarr and NCZarr cannot read a dataset without these.
  'z(?:array|attrs|group|metadata)|ncz(?:arr|array|attr|group)',
  // Checkpoints of PyTorch, and the checksums of Hadoop and Spark.
  raw`metadata|[^/]+\.crc`,
  // What Git, macOS and Askee's own output folders leave beside data.
  raw`git(?:attributes|ignore|keep)|DS_Store|askee-(?:copies\.jsonl|run\.jsonl?|tables)`,
]
/** This and `KEY_LIKE_PATH` see a path such as `/keys/a.pem`. */
const HIDDEN_PATH = anyOf(raw`/\.(?!(?:${HARMLESS_NAMES.join('|')})$)`)
const TELLING_WORD =
  'credential|secret|password|passwd|netrc|pgpass|(?:api|access|private|root)[_-]?key|service[_-]?account'
const SETTINGS_SUFFIX = 'cfg|cnf|conf|config|ini|properties|toml|ya?ml'
const DATA_SUFFIX = `${SETTINGS_SUFFIX}|csv|dat|json|pickle|pkl|txt|xml`
const OTHER_SUFFIX = 'bat|docx|jl|js|m|ps1|py|r|rds|sh|tsv|xlsx?'
const KEY_LIKE_PATH = anyOf(
  raw`\.(?:env|jks|kdbx|key|keystore|keytab|ovpn|p8|p12|pfx|ppk|publishsettings|renviron|tfstate|tfvars)$`,
  '/id_(?:dsa|ecdsa|ed25519|rsa)$',
  // The files in which common tools store a login.
  raw`/(?:(?:auth|kaggle)\.json|rclone\.conf|cookies\.txt|kubeconfig|htpasswd|renviron|s3cfg|(?:cdsapi|npm|pypi)rc|krb5cc_\w+)$`,
  raw`/(?:dotenv|env\.(?:dev|development|local|prod|production|staging))$`,
  '/(?:credentials|secrets)/',
  // Such as `/aws_credentials.json`, `/secrets.py`, `/auth.token` and `/keys.txt`, but not `/secrets.html` or `/tokens.txt`.
  raw`[/_.-](?:${TELLING_WORD})s?\d*(?:[/_.-][^\s./]{0,99}(?=\.)|[_-][^\s./]{0,99})?(?:\.(?:${DATA_SUFFIX}|${OTHER_SUFFIX}))?$`,
  raw`(?:[/_.-]token|/keys?)(?:\.(?:${DATA_SUFFIX}))?$`,
)
/** What editors and file managers add to the name of a copy, as in `a.json.bak`, `a.json~` and `a (1).json`. */
const COPY_MARK =
  /(?:[._-](?:bak|backup|old|orig|save|swp|tmp|\d{1,8})|~)$|(?: \(\d+\)| (?:- )?copy)(?=\.\w+$|$)/gi
/** Matches a name that only the content can clear of suspicion, such as `wandb_key.txt` and `answer_key.txt`. */
const SUSPICIOUS_NAME =
  /^id_|\.pem$|credential|secret|passw|netrc|service[_-]?account|(?:^|[_.-]|api|access|private)(?:keys?|token|auth|creds|login|pat|pwd?)(?:\.|$)/i
/** Public keys and certificates have such names too. */
const PUBLIC_KEY = /^(?:ssh-|ecdsa-|-----BEGIN (?:CERTIFICATE|PUBLIC KEY))/
/** A file of this length with a suspicious name counts as a key if it has a `RANDOM_WORD`. */
const MAX_KEY_FILE_LENGTH = 1024
/** In a longer file, a field such as `key` more likely identifies a record. */
const MAX_SETTINGS_LENGTH = 16 * 1024
const RANDOM_WORD =
  /(?<![a-z\d])(?=[a-z]*\d)(?=\d*[a-z])[a-z\d]{16}|\b[a-f\d]{8}(?:-[a-f\d]{4}){3}-[a-f\d]{12}\b/i

/** Matches the heading of a private key and the start of the key. Unlike secretlint's rule, it covers an encrypted key. */
const PRIVATE_KEY = /-----BEGIN [A-Z ]{0,20}PRIVATE KEY(?: BLOCK)?-----(?:\s|\\[rn]){1,99}[\w+/]{4}/
/** Matches a setting such as `DB_PASSWORD=value` or `"api_key": "value"`, for which secretlint has no rule. */
const ASSIGNMENT =
  /(?:(?<password>pass(?:word|wd|phrase)|(?:db|ftp|mail|smtp|sql)_(?:pass|pwd)|uid=[\w@.-]{1,60}; ?pwd)|(?<strict>secret(?:[_.-]?key)?)|(?<!(?:page|next|cursor|continuation|sync)[_-]?)token|(?:api|access|private|account|licen[sc]e)[_.-]?key|(?<![a-z])(?<vague>key|pass|pwd))\\?["']?\]?[ \t]{0,40}(?:[:=]|<-|=>)[ \t]{0,4}(?<quote>\\?["'])?(?<value>[^\s"'\\]{4,2000})/gi
/** Matches a password in XML or in a command's option, and a token in an HTTP header. */
const MARKED_SECRET =
  /(?:<password>|--(?:[a-z]+-)?password[ =]["']?(?=\S*\d))([^\s<"']{4,200})|\bauthorization\W{1,6}(?:bearer|token|basic) ([\w.~+/=-]{16,})/gi
/** Matches the header of a table of logins, such as a password manager exports. */
const LOGIN_TABLE = /^(?=[^\n]{0,500}(?:user|login))[^\n]{0,500}[,;\t_]"?password"?[,;\t\r\n]/i
/** Matches the password in a URL. secretlint knows only some schemes, and only passwords without punctuation. */
const URL_PASSWORD = /[a-z]{3}\d?:\/\/[\w.%-]{0,99}:([^\s/@"',]{3,99})@[a-z\d][a-z\d.-]/g
/** Matches a value that refers to another, that the reader must replace, or that is a measurement. */
const PLACEHOLDER = /^(?:[$%{<[(*/.=]|(?:none|null|true|false)\b|pass[a-z]*$|your|x{3}|-?\d+\.\d)/i
/** Matches the name of a file in which a value needs no quotation marks. */
const SETTINGS_FILE = anyOf(raw`\.(?:${SETTINGS_SUFFIX}|bat|sbatch|sh|slurm)$`, '^[a-z_-]+$')

/** How much of a text file is searched, and how much of another. The time per file is thus limited. */
const [SEARCHED_BYTES, SEARCHED_BINARY_BYTES] = [MIB, 16 * 1024]

/** @param path a path below the folder that the user has named, with a leading slash */
export const isHidden = (path: string): boolean => HIDDEN_PATH.test(path)

/** @param path as for {@link isHidden} */
export const isKeyLike = (path: string): boolean =>
  KEY_LIKE_PATH.test(path) || KEY_LIKE_PATH.test(path.replace(COPY_MARK, ''))

/** Judges by its text alone whether a path may hold a secret. This opens no file, so it suspects more than is withheld. */
export function mayBePrivate(path: string): boolean {
  const isSuspicious = (name: string): boolean =>
    /^\.(?!\.$)/.test(name) || SUSPICIOUS_NAME.test(name) || isKeyLike(`/${name}`)
  return path.split(/[\\/]/).some(isSuspicious)
}

/** Whether the beginning of a regular file has a key, a token or a password. An unreadable file is reported when it is sent. */
export async function containsSecret(source: string): Promise<boolean> {
  const text = orUndefined(() => readBeginning(source)) ?? ''
  const name = basename(source).replace(COPY_MARK, '')
  const mayBeKey = text.length <= MAX_KEY_FILE_LENGTH && SUSPICIOUS_NAME.test(name) && !PUBLIC_KEY.test(text)
  if (
    (mayBeKey && RANDOM_WORD.test(text)) ||
    PRIVATE_KEY.test(text) ||
    LOGIN_TABLE.test(text) ||
    assignsSecret(text, name)
  )
    return true
  secretlint ??= loadSecretlint()
  return (await secretlint)(text)
}

function assignsSecret(text: string, name: string): boolean {
  if (text.matchAll(URL_PASSWORD).some(([, value = '']) => !PLACEHOLDER.test(value))) return true
  if (text.matchAll(MARKED_SECRET).some(([, one, other]) => !PLACEHOLDER.test(one ?? other ?? '')))
    return true
  return text.matchAll(ASSIGNMENT).some(({ groups }) => {
    const { password, strict, vague, quote, value = '' }: Partial<Record<string, string>> = groups ?? {}
    if (PLACEHOLDER.test(value) || (quote === undefined && /[({[]/.test(value))) return false
    // Texts and vocabularies have the words `token` and `secret` too, but with ordinary values.
    if (vague !== undefined && text.length > MAX_SETTINGS_LENGTH) return false
    if (strict !== undefined && value.length >= 24 && /\d/.test(value) && !value.includes('://')) return true
    if (password === undefined) return RANDOM_WORD.test(value)
    if (quote !== undefined || SETTINGS_FILE.test(name)) return true
    // In code, a value without quotation marks is a variable, and in data it is a number.
    return /\d/.test(value) && /[a-z]{2}/i.test(value)
  })
}

let secretlint: ReturnType<typeof loadSecretlint> | undefined

/** Returns a test for the tokens of well-known services. */
async function loadSecretlint(): Promise<(text: string) => Promise<boolean>> {
  const { lintSource } = await import('@secretlint/core')
  const preset = await import('@secretlint/secretlint-rule-preset-recommend')
  // A comment that silences the linter is no permission to send the file. SendGrid's rule matches the quality scores of FASTQ.
  const rules = preset.rules.filter(({ meta }) => !/-(?:filter-comments|sendgrid)$/.test(meta.id))
  const options = { config: { rules: rules.map((rule) => ({ id: rule.meta.id, rule })) } }
  return async (content) => {
    const source = { content, filePath: 'file.txt', ext: '.txt', contentType: 'text' } as const
    return (await lintSource({ source, options })).messages.length > 0
  }
}

let buffer: Buffer | undefined

function readBeginning(source: string): string {
  buffer ??= Buffer.allocUnsafe(SEARCHED_BYTES)
  const descriptor = openSync(source, 'r')
  try {
    let length = readSync(descriptor, buffer, 0, SEARCHED_BINARY_BYTES, null)
    const start = buffer.subarray(0, length)
    // PowerShell writes UTF-16.
    const isUtf16 = /^(?:fffe|feff)/.test(start.toString('hex', 0, 2))
    if (length === SEARCHED_BINARY_BYTES && (isUtf16 || !start.includes(0)))
      length += readSync(descriptor, buffer, length, SEARCHED_BYTES - length, null)
    return isUtf16 ? decodeText(buffer.subarray(0, length)) : buffer.toString('latin1', 0, length)
  } finally {
    closeSync(descriptor)
  }
}
