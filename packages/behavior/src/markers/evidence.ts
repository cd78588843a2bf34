import { type MarkerMode, type MessageStyle, PADDING_LENGTHS, SECTION_PERMUTATION_COUNT } from './style.ts'

/** How well a message's markers match those expected of its claimed sender. */
export interface MarkerVerificationResult {
  /** From 0 (no marker matches) to 1 (all match). The order of the sections makes up one half, the other markers the rest. */
  readonly score: number
  /** Log-likelihood ratio, in nats, that an impostor wrote the message. Negative values favor the real partner. */
  readonly evidence: number
}

/** A message whose verification score is below this threshold counts as unusual. */
export const UNUSUAL_SCORE_THRESHOLD = 0.6
/** Assumed probability that a genuine partner sends a wrong marker, because of a bug or after restoring a backup. */
const MARKER_ERROR_RATE = 0.001
/** Caps the evidence from one message, so that a single message cannot raise an alarm. */
const MAX_EVIDENCE = 3

/** Compares the markers seen in a message with those expected of the partner. */
export function verifyMessageMarkers(
  expected: MessageStyle,
  seen: MessageStyle,
  mode: MarkerMode,
): MarkerVerificationResult {
  const inPlace =
    expected.order.filter((section, i) => seen.order[i] === section).length / expected.order.length
  const isOrder = inPlace === 1
  const isPadding = expected.padding === seen.padding
  const isPrecision = expected.precision === seen.precision
  const isTiming = expected.timing === seen.timing
  const body = (Number(isPadding) + Number(isPrecision) + Number(isTiming)) / 3
  // In stealth mode, padding, precision and timing are the same for all nodes.
  const ofBody =
    mode === 'stealth'
      ? 0
      : logRatio(isPadding, 1 / PADDING_LENGTHS.length) +
        logRatio(isPrecision, 1 / 2) +
        logRatio(isTiming, 1 / 2)
  const evidence = logRatio(isOrder, 1 / SECTION_PERMUTATION_COUNT) + ofBody
  return {
    score: 0.5 * inPlace + 0.5 * body,
    evidence: Math.max(-MAX_EVIDENCE, Math.min(MAX_EVIDENCE, evidence)),
  }
}

/**
 * The log-likelihood ratio that an impostor, rather than the partner, wrote one marker.
 * @param guessed the probability that an impostor guesses the marker correctly
 */
function logRatio(isRight: boolean, guessed: number): number {
  return isRight ? Math.log(guessed / (1 - MARKER_ERROR_RATE)) : Math.log((1 - guessed) / MARKER_ERROR_RATE)
}

/**
 * The sum of evidence that raises an alarm (CUSUM, E. S. Page, 1954). A threshold of ln n gives on average one false alarm per n
 * messages. At one message per second, that is one false alarm a year, or one a day in `attacked` mode.
 */
export function alarmThreshold(mode: MarkerMode): number {
  return Math.log(mode === 'attacked' ? 86_400 : 3.15e7)
}
