import { describe, expect, it } from 'vitest'
import { findScopeViolations } from '../scripts/style-scopes.ts'

const SHARED = '.link { padding: 0 }'
const MESH = { name: 'mesh.css', css: '.origin { position: absolute }', scope: ['mesh.tsx'] }

function checkPrompt(css: string, source = ''): string[] {
  const prompt = { name: 'prompt.css', css, scope: ['prompt.tsx'] }
  return findScopeViolations(SHARED, [MESH, prompt], [{ path: 'prompt.tsx', source }])
}

describe('a scoped style sheet', () => {
  it('DSH-1 may style shared classes inside its own', () => {
    const css =
      '/* .origin {} */ @media (width: 1px) { .prompt :is(a, .link) {} } @keyframes fade { from {} 50% {} }'
    expect(checkPrompt(css, "<p class={origin === 'origin' ? 'prompt' : 'link'} />")).toEqual([])
  })

  it.each(['.link', 'p', '[data-zone]', 'p:not(.prompt)'])('DSH-1 may not style every %s', (selector) => {
    expect(checkPrompt(`@media print { .prompt, ${selector} {} }`)).toEqual([
      `prompt.css: "${selector}" has no class of this sheet`,
    ])
  })

  it("DSH-1 may not name another sheet's class", () => {
    expect(checkPrompt('.prompt .origin {}')).toEqual(['prompt.css: .origin belongs to mesh.css'])
  })

  it.each(['class="link origin"', "class={isNew ? 'origin' : ''}", 'labelClass={`origin`}'])(
    'DSH-1 keeps its classes from other components: %s',
    (attribute) => {
      expect(checkPrompt('', `<p ${attribute} />`)).toEqual(['prompt.tsx: .origin belongs to mesh.css'])
    },
  )
})
