import type { TrustHistoryView, VolunteerView } from '@askee/client'
import type { JSX } from 'preact'
import { Section } from '../components/basics.tsx'
import { formatStanding } from '../components/mesh-picture.tsx'
import { factMessages as text } from '../i18n/facts.ts'
import { computerName } from '../i18n/index.ts'
import { meshMessages } from '../i18n/mesh.ts'
import { Gauge, NewcomerGauge } from '../simulation/diagrams.tsx'
import { isExcluded } from '../simulation/story.ts'
import { volunteerName } from '../volunteers/manage.tsx'
import { Fact, VoteFact } from './fact.tsx'

/** The five facts about a volunteer, as far as its project knows them. */
export function VolunteerFacts(props: {
  record: TrustHistoryView
  volunteer: VolunteerView | undefined
}): JSX.Element {
  const { node, zone, reputation, lastVote } = props.record
  const state = props.volunteer?.state
  const name = computerName(node, props.volunteer && volunteerName(props.volunteer))
  const theirs = text.volunteer
  return (
    <Section title={theirs.title}>
      <div class="five-facts">
        {lastVote ? (
          <VoteFact
            vote={{ ...lastVote, index: lastVote.task }}
            voter={name}
            note={<a href={`#campaign/${lastVote.campaign}`}>{theirs.allVotes}</a>}
          />
        ) : (
          <Fact name="vote" line={theirs.noVote} />
        )}
        <Fact
          name="reputation"
          line={`${formatStanding(reputation, isExcluded(zone))} · ${meshMessages.zone(zone)}`}
          note={theirs.reputationNote}
        >
          <Gauge label={name} value={isExcluded(zone) ? 0 : reputation} />
          <NewcomerGauge />
        </Fact>
        <Fact name="backup" line={theirs.backup} />
        <Fact
          name="presence"
          line={state === 'in-use' ? theirs.inUse : state === 'working' ? theirs.working : theirs.presence}
        />
        <Fact name="sandbox" line={theirs.sandbox} />
      </div>
    </Section>
  )
}
