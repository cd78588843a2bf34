import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { PythonEnvironment } from './environment.ts'

const WORKS = /^works$/
const refusal = (advice: string): RegExp => new RegExp(`compiled code.*${advice}.*Nothing was sent$`)
/** Each function of `common_packages.py`, with its package and its outcome. */
const PACKAGES: Readonly<Record<string, readonly [requirement: string, outcome: RegExp]>> = {
  sympy: ['sympy==1.14.0', WORKS],
  networkx: ['networkx==3.6.1', WORKS],
  matplotlib: ['matplotlib==3.11.2', WORKS],
  statsmodels: ['statsmodels==0.15.0', WORKS],
  pillow: ['pillow==13.0.0', WORKS],
  pyyaml: ['pyyaml==6.0.5', WORKS],
  tqdm: ['tqdm==4.70.2', WORKS],
  emcee: ['emcee==3.1.6', WORKS],
  xarray: ['xarray==2026.9.0', WORKS],
  mesa: ['mesa==3.3.1', WORKS],
  simpy: ['simpy==4.1.2', WORKS],
  lifelines: ['lifelines==0.30.0', WORKS],
  uncertainties: ['uncertainties==3.2.3', WORKS],
  numba: ['numba==0.68.1', refusal('NUMBA_DISABLE_JIT')],
  biopython: ['biopython==1.89', WORKS],
  nltk: ['nltk==3.10.4', WORKS],
  deap: ['deap==1.4.4', WORKS],
  scikit_image: ['scikit-image==0.26.0', refusal('scipy.ndimage')],
  opencv: ['opencv-python-headless==5.1.0.95', refusal('Pillow')],
  h5py: ['h5py==3.16.0', refusal('np.save')],
  polars: ['polars==2.2.0', refusal('pandas')],
  astropy: ['astropy==8.0.3', refusal('on your computer')],
  rdkit: ['rdkit==2026.9.3', refusal('on your computer')],
  shapely: ['shapely==2.2.0', refusal('scipy.spatial')],
  pulp: ['pulp==3.3.2', refusal('linprog')],
  pydantic: ['pydantic==2.14.4', refusal('dataclasses')],
}

it('WSM-11 common packages run without an option, or are refused with advice', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'askee-packages-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const requirements = Object.values(PACKAGES).map(([requirement]) => requirement)
  const python = new PythonEnvironment(directory, requirements)
  const lines = (await python.run('package/tests/common_packages.py')).trim().split('\n')
  const expected = Object.entries(PACKAGES).map(([name, [, outcome]]) => [
    name,
    expect.stringMatching(outcome),
  ])
  expect(Object.fromEntries(lines.map((line) => JSON.parse(line)))).toEqual(Object.fromEntries(expected))
}, 3_600_000)
