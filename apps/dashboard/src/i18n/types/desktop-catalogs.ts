// Generated from languages.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
// biome-ignore-all assist/source/organizeImports: generated
import en_alarms from '../en/alarms.json' with { type: 'json' }
import en_common from '../en/common.json' with { type: 'json' }
import en_status from '../en/status.json' with { type: 'json' }
import en_tray from '../en/tray.json' with { type: 'json' }
import de_alarms from '../de/alarms.json' with { type: 'json' }
import de_common from '../de/common.json' with { type: 'json' }
import de_status from '../de/status.json' with { type: 'json' }
import de_tray from '../de/tray.json' with { type: 'json' }
import es_alarms from '../es/alarms.json' with { type: 'json' }
import es_common from '../es/common.json' with { type: 'json' }
import es_status from '../es/status.json' with { type: 'json' }
import es_tray from '../es/tray.json' with { type: 'json' }
import fr_alarms from '../fr/alarms.json' with { type: 'json' }
import fr_common from '../fr/common.json' with { type: 'json' }
import fr_status from '../fr/status.json' with { type: 'json' }
import fr_tray from '../fr/tray.json' with { type: 'json' }
import pt_alarms from '../pt/alarms.json' with { type: 'json' }
import pt_common from '../pt/common.json' with { type: 'json' }
import pt_status from '../pt/status.json' with { type: 'json' }
import pt_tray from '../pt/tray.json' with { type: 'json' }
import zh_alarms from '../zh/alarms.json' with { type: 'json' }
import zh_common from '../zh/common.json' with { type: 'json' }
import zh_status from '../zh/status.json' with { type: 'json' }
import zh_tray from '../zh/tray.json' with { type: 'json' }

export const DESKTOP_CATALOGS = {
  en: { ...en_alarms, ...en_common, ...en_status, ...en_tray },
  de: { ...de_alarms, ...de_common, ...de_status, ...de_tray },
  es: { ...es_alarms, ...es_common, ...es_status, ...es_tray },
  fr: { ...fr_alarms, ...fr_common, ...fr_status, ...fr_tray },
  pt: { ...pt_alarms, ...pt_common, ...pt_status, ...pt_tray },
  zh: { ...zh_alarms, ...zh_common, ...zh_status, ...zh_tray },
}
