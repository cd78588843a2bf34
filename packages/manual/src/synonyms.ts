/** Words that count as the same word: irregular forms, spellings and exact synonyms, which the stemmer keeps apart. */
export const WORD_FORMS: Readonly<Record<string, string>> = {
  break: 'broke broken',
  buy: 'bought',
  cancel: 'abort',
  cheat: 'cheater',
  choose: 'chose chosen pick select',
  computer: 'pc pcs machine',
  die: 'died dies dead dying',
  eat: 'hog hogging consume',
  fail: 'failure',
  fast: 'faster fastest quick quicker quickly',
  folder: 'directory',
  forget: 'forgot forgotten',
  freeze: 'froze frozen',
  hide: 'hidden',
  hot: 'hotter',
  impostor: 'imposter',
  large: 'larger largest big bigger biggest huge enormous massive giant',
  license: 'licence',
  lose: 'lost loss',
  loud: 'louder noisy noise',
  memory: 'ram',
  old: 'older',
  overheat: 'overheating',
  pay: 'paid pays payment',
  people: 'person',
  processor: 'cpu cpus',
  recover: 'recovery',
  run: 'ran',
  safe: 'safety safely',
  send: 'sent',
  sleep: 'asleep',
  slow: 'slower slowly',
  steal: 'stole stolen theft',
  verify: 'verification',
  wrong: 'incorrect',
}

/**
 * The manual's words for a subject, and the everyday words that people search for instead.
 *
 * A search for any word of an entry also finds the words of its key, on every page. The everyday words do not find each other.
 * A phrase has at most four words. Words are compared by their stems, so regular forms need no entry.
 */
export const SYNONYMS: Readonly<Record<string, string>> = {
  // Hardware
  computer: 'laptop, desktop, mac, macbook, workstation, device, box, node, rig',
  processor: 'core, thread, cpu usage, processing power, computing power, throttle',
  'hot, temperature, fan': 'heat, overheat, warm, thermal, cool, burn, degrees, celsius, melt, boiling',
  'fan, quiet': 'loud, silent, quieter, whine, roar, hum, spin, jet engine, gentle, throttle',
  'fewer processors, share of processors':
    'less cpu, cpu usage, cpu limit, cpu load, fewer cores, much cpu, 100 cpu, hog',
  memory: 'oom, swap, memoryerror, heap',
  disk: 'drive, hard drive, hard disk, harddrive, ssd, hdd, nvme, storage, partition',
  'disk space': 'space, storage, room, gigabytes, take up, fill up, disk usage, footprint',
  'disk is full, full disk':
    'no space, out of space, out of disk, disk full, drive is full, enospc, low on space, fill up, free up',
  wear: 'ssd, lifespan, lifetime, wear and tear, worn, shorten, bad for, harm, hardware, ruin',
  'battery, plugged in': 'unplug, charger, charge, drain, mains, ac power, power cord, power cable',
  'gpu, graphics card': 'cuda, nvidia, video card, opencl, rocm, accelerator, tpu, geforce',
  'electricity, energy, watts':
    'power, bill, power bill, electric, kwh, power consumption, carbon, co2, environmental, climate',
  'sleep, awake': 'asleep, hibernate, standby, suspend, wake, lid, screensaver',
  'phone, browser tab': 'iphone, android, ipad, tablet, smartphone, mobile, ios, chromebook, cell phone',
  'browser, browser tab':
    'chrome, firefox, safari, edge, without installing, no install, not install, web page',
  'macos, mac': 'macbook, apple, osx, os x, imac, m1, m2',
  linux: 'ubuntu, debian, fedora, centos, rhel, red hat, arch, mint',
  'arm, arm64': 'raspberry, raspberry pi, aarch64',
  'without a screen, unattended':
    'headless, no monitor, no screen, no display, no gui, without a monitor, without gui, nas',
  'power cut, power failed': 'outage, blackout, power loss, lost power, power went out, power failure',
  clock: 'system time, wrong time, wrong date, time is wrong, date is wrong, time zone, timezone, ntp, skew',

  // Volunteering
  'safe, sandbox':
    'virus, malware, trojan, spyware, ransomware, dangerous, danger, risk, risky, secure, security, harm, harmful, unsafe, ' +
    'safety, infect, hack, legit, scam, malicious, isolated',
  'see my files, your files':
    'my photos, my documents, my pictures, my passwords, personal files, private files, my emails, my stuff, spy, snoop, ' +
    'browsing history, webcam, access my files, read my files, bank',
  'learn about me, ip address':
    'privacy, anonymous, anonymity, who i am, know about me, see about me, my location, where i live, track me, my identity, ' +
    'personal information, identify me, my ip, real name',
  telemetry:
    'phone home, call home, analytics, tracking, usage data, usage statistics, collect, crash reports, spy',
  pay: 'money, earn, reward, cash, compensation, income, profit, salary, reimburse, crypto, coin, bitcoin',
  'cost, free': 'price, pricing, fee, expensive, cheap, subscription, pay, bill, charge',
  'credit, totals':
    'points, score, leaderboard, ranking, badge, stats, statistics, contribution, contributed, team',
  'has done, totals':
    'contribution, contributed, history, stats, statistics, so far, have i done, have i helped, working on',
  thank:
    'acknowledge, acknowledgment, acknowledgement, mention, recognition, coauthor, my name, credited, named, gratitude',
  'pause, stop':
    'break, take a break, halt, suspend, temporarily, snooze, hold, interrupt, for a while, turn it off',
  'quit, stop, switch off, turn off':
    'shut down, shutdown, shut off, power off, close, exit, disable, deactivate, turn it off',
  'stop helping, end a consent, revoke':
    'leave, opt out, unsubscribe, withdraw, quit, drop out, back out, change my mind, not want to help, no longer, ' +
    'stop volunteering, stop contributing, stop participating, stop donating, take back',
  'uninstall, remove askee':
    'get rid of, get rid of askee, deinstall, delete askee, delete the app, remove the app, remove the program, purge',
  'start automatically, automatically, autostart':
    'startup, start up, boot, bootup, login, log in, log on, by itself, on its own, auto, reboot, auto start',
  start: 'launch, begin, open',
  join: 'sign up, signup, register, enroll, enrol, participate, take part, get involved, become, account, donate',
  volunteer: 'helper, worker, participant, contributor, donor, member, people',
  help: 'contribute, donate, lend, support',
  'consent, agree': 'permission, agreement, authorization, accept, opt in',
  'night, hours, days':
    'schedule, overnight, nighttime, evening, weekend, weekday, daytime, time of day, certain times, specific times, ' +
    'timetable, office hours, morning, saturday, sunday, midnight, off peak, while i sleep, time window',
  'games, other programs':
    'gaming, play, steam, zoom, video call, movie, netflix, stream, photoshop, other apps, meeting',
  'slow down, notice':
    'lag, laggy, sluggish, stutter, unresponsive, slower, slow, choppy, interfere, impact, bog down',
  'traffic, metered':
    'bandwidth, data cap, data plan, data limit, data usage, data allowance, mobile data, hotspot, tethering, cellular, ' +
    'internet usage, much internet, my internet, internet plan, 4g, 5g, lte, broadband',
  'away, idle': 'not using, inactive, afk, inactivity, unused',
  'while i use, work now':
    'all the time, 24 7, constantly, right away, immediately, start now, run now, while i work, force, while i am',
  'come back, return': 'move the mouse, touch, sit down, get back',
  'nothing happens, never works':
    'not doing anything, doing nothing, does nothing, not do anything, no tasks, no work, any tasks, any work, idle, ' +
    'never runs, never starts, not working, sits, nothing',
  'notification, notify':
    'popup, pop up, alert, toast, nag, banner, ping, email me, text me, tell me when, webhook, slack, remind',
  'turn off, hide': 'mute, silence, disable, get rid of, annoying, suppress',
  icon: 'tray, system tray, taskbar, menu bar, menubar, systray',
  window: 'gui, ui, dashboard, interface, web interface, web ui',
  language: 'german, spanish, french, portuguese, chinese, english, deutsch, translation, locale',
  'new computer':
    'new laptop, new mac, another computer, different computer, switch computers, change computers, ' +
    'reinstall, reformat, replace my',
  'move, transfer': 'migrate, relocate, carry over, switch',
  several: 'multiple, more than one, two, three, second, both, at the same time, simultaneously',
  'rules, settings': 'preferences, config, configuration, configure, customize, adjust',
  'practice, try': 'demo, trial, try out, play around, test drive',
  'warns, installer':
    'defender, smartscreen, gatekeeper, antivirus, unidentified developer, unknown publisher, unsigned, flagged',
  'what you need':
    'requirements, system requirements, prerequisites, specs, minimum, supported systems, operating systems',
  'install, set up': 'setup, installation, download, deploy',
  'tutorial, first job':
    'get started, quick start, quickstart, beginner, introduction, walkthrough, hello world, step by step, first steps',
  glossary: 'terminology, definition, define, jargon, vocabulary',

  // Invitations and volunteers
  'invite, invitation, friends':
    'recruit, find volunteers, find people, get volunteers, get people, more volunteers, advertise, attract, promote, ' +
    'family, students, spread the word, social media, flyer',
  'invitation, link': 'invite, url, qr, qr code, join code',
  'remove, block':
    'kick, kick out, ban, expel, evict, exclude, blacklist, blocklist, throw out, get rid of, boot, eject, bar',
  'approve, admit, take part':
    'whitelist, allowlist, vet, restrict, let in, only allow, only certain, only people, invite only',
  'withdraw, revoke': 'leak, invalidate, take back, retract, disable, deactivate, recall, rescind, cancel',
  'news, post':
    'announce, announcement, message, newsletter, broadcast, inform, communicate, tell my volunteers, write to',
  'who is helping':
    'who is working, who is connected, who is online, who joined, who has joined, list volunteers, list of volunteers, list my volunteers',
  'end a project':
    'is over, wind down, wrap up, retire, close the project, close my project, delete my project, shut down my project, decommission',
  project: 'study, experiment, research, researcher, scientist',
  'family, several people': 'wife, husband, spouse, kids, children, son, daughter, roommate, household',
  employer: 'boss, work computer, work laptop, company laptop, office computer, at work',
  colleague:
    'coworker, co worker, collaborator, teammate, team, labmate, postdoc, student, group, multiple users',
  'read my data, private':
    'confidential, sensitive, secret, proprietary, unpublished, see my data, see my code, steal my data, steal my code, ' +
    'see my input, intellectual property, nda, privacy, confidentiality',
  'personal data, gdpr':
    'patient, medical, clinical, health, hipaa, pii, data protection, dsgvo, ethics, irb, human subjects, compliance, legal, forgotten',
  quarantine:
    'banned, blocked, blacklisted, punished, penalty, suspended, locked out, unban, probation, kicked',
  reputation: 'rating, karma, trust score, score, trustworthy, reliability, standing',

  // Results and trust
  'cheat, wrong result, wrong answer':
    'fake, fraud, lie, liar, lying, dishonest, forge, falsify, bogus, garbage, sabotage, malicious, tamper, ' +
    'manipulate, made up, make up, fabricate, rogue, bad actor, bad results, false results, troll',
  'cheat together': 'collude, collusion, conspire, gang up, team up, sybil',
  'verify, trust, sure':
    'correct, correctness, validate, validation, reliable, rely, accurate, believe, confidence, double check, genuine',
  wrong: 'bad, false, invalid, faulty, erroneous, mistake',
  result: 'answer, output, outcome',
  'twice, replica':
    'redundant, redundancy, replication, duplicate, double, two times, more than once, multiple times, quorum, repeated',
  'differ, difference':
    'different, mismatch, not match, not the same, discrepancy, inconsistent, disagree, rounding, floating point, precision, deviate',
  checker: 'validator, verifier, custom check, own check',
  'publish, record':
    'reproducible, reproduce, reproducibility, reviewer, journal, provenance, supplementary, open science, paper, archive',
  'deposit, zenodo': 'doi, figshare, dryad, osf, data repository',
  cite: 'citation, bibtex, reference askee, paper',
  license: 'open source, commercial, copyright',

  // Jobs
  job: 'batch, computation, calculation, analysis, workload, campaign',
  task: 'work unit, workunit, wu',
  'run, send': 'submit, execute, launch, distribute, dispatch',
  program: 'code, software, binary, executable, application, app, tool, script',
  cancel: 'kill, terminate, stop, call off, by mistake, accidentally',
  'stuck, waits':
    'hang, hung, frozen, stall, not moving, no progress, not progressing, forever, pending, queued, never finishes, not finish, sits',
  'how far, progress':
    'eta, status, remaining, time left, how long until, percent, monitor, watch, track, when will, done yet, estimate',
  'ends, finished': 'done, complete, over, ready',
  'priority, prioritize':
    'urgent, go first, run first, ahead, reorder, jump the queue, important, rush, precedence',
  deadline: 'due, due date, in time, by tomorrow',
  'stay on, offline':
    'close my laptop, leave my computer on, keep running, stay online, be online, disconnect, turn off my, shut down my, go home, overnight, log out',
  'fail, error': 'crash, broken, broke, die, exception, segfault, problem, failure, traceback, not work',
  'resume, continue, retry':
    'rerun, re run, run again, redo, try again, pick up, restart, resubmit, left off, interrupted, unpause',
  extend: 'add more, more inputs, more tasks, append, add tasks, add inputs',
  'fetch, results are':
    'download, retrieve, collect, get back, get my results, find my results, get the results, output folder, export',
  'sweep, parameter':
    'grid, combination, scan, vary, range, hyperparameter, argument, permutation, different values, array job',
  'table, csv': 'spreadsheet, excel, tsv, xlsx, dataframe, sample sheet, rows, columns',
  'many files, many inputs':
    'folder of, directory of, every file, each file, all files, thousands, hundreds, lots of, bunch of, loop',
  large: 'gigabytes, terabytes, gb',
  'share, shared': 'common, same file, same data, reference file',
  'data, input': 'dataset, data set',
  limit: 'maximum, max, cap, restrict, quota, reduce, at most, less, lower, ceiling, biggest, largest',
  'time limit, long tasks':
    'timeout, time out, too long, wall time, walltime, runtime, for days, for hours, long running, how long can',
  'checkpoint, save': 'lose progress, lose work, progress lost',
  'try, local': 'test, dry run, locally, debug, beforehand, rehearse',
  random: 'seed, rng, monte carlo, stochastic',
  'faster, speed': 'speed up, speedup, accelerate, optimize, performance, throughput',
  slow: 'forever, ages, overhead, takes long, so long, too long, crawl, bottleneck, performance',
  'another tool, worth':
    'alternative, versus, vs, compare, comparison, boinc, aws, cloud, instead of, better than, suitable, good fit, right for',
  'which languages':
    'r, julia, matlab, java, rust, golang, perl, octave, javascript, stata, programming language, other languages',
  'package, library':
    'module, dependency, pip, conda, import, numpy, scipy, pandas, third party, requirements txt, modulenotfounderror, importerror',
  python: 'jupyter, notebook, ipython, py',
  'compile, build': 'compiler, gcc, clang, makefile, linker, cpp, port my, wasm',
  'thread, openmp': 'multithreaded, multithreading, pthread, mpi, multicore, parallel',
  'pool, executor, joblib': 'multiprocessing, concurrent futures',
  'machine learning, training':
    'ml, ai, neural, neural network, deep learning, sklearn, classifier, random forest, llm, xgboost',
  pytorch: 'torch, tensorflow, keras, jax, deep learning, neural network',
  snakemake: 'pipeline, workflow, nextflow',
  typescript: 'javascript, nodejs, node js, js, sdk',
  'api, json': 'rest, programmatically, automate, machine readable, scripting, endpoint',
  'exit code': 'return code, exit status, status code, return value',

  // Networks and servers
  network: 'internet, wifi, wi fi, lan, ethernet, online',
  'connect, reach':
    'connection, unreachable, see each other, find each other, talk to, connectivity, communicate',
  'router, relay': 'nat, cgnat, upnp, hole punching, public ip, fritzbox, modem, different networks',
  'firewall, port': 'tcp, udp, iptables, ufw, inbound, outbound',
  campus: 'university, corporate, company, institute, eduroam, school, it department, office network',
  proxy: 'squid, socks',
  'reverse proxy': 'nginx, apache, caddy, traefik, load balancer',
  vpn: 'tailscale, wireguard, openvpn, zerotier',
  'without internet': 'air gapped, airgapped, air gap, no internet, offline, intranet, isolated network',
  address: 'ip, hostname, dns, dynamic ip',
  'tls, certificate': 'https, ssl, cert, letsencrypt, let s encrypt, acme, certbot',
  server: 'vps, host, hosting, cloud, always on, droplet, ec2, self host',
  'service, systemd': 'daemon, background, systemctl, launchd',
  'docker, container': 'podman, compose, singularity, apptainer',
  'cluster, slurm': 'hpc, supercomputer, pbs, sge, lsf, sbatch, condor, batch system, computing center',
  kubernetes: 'k8s, helm, pod, openshift',
  eviction: 'preempt, preemption, spot instance',
  'fleet, lab':
    'deploy, roll out, rollout, centrally, classroom, computer room, office, department, many computers, ' +
    'all our, ansible, intune, group policy, mass, bulk, organization',
  'pair, two computers': 'second computer, other computer, spare, link my, both my, my desktop and',
  'disk image, cloned': 'golden image, template, imaging, ghost, duplicate id, same id, same identity',
  'monitor, metrics, prometheus':
    'dashboard, alerting, observability, health check, uptime, nagios, zabbix, graph',
  'how many volunteers, larger projects': 'scale, scalability, capacity, sizing',
  'standby, takes over':
    'failover, fail over, high availability, ha, hot spare, redundant, redundancy, goes down',

  // Keys, backups and updates
  stolen: 'thief, robbed, compromised, hacked, breach, breached, broke into, leaked, intruder, hijacked',
  'impostor, identity': 'impersonate, pretend, pose as, spoof, claims to be, masquerade, fake project',
  alarm: 'warning, alert, suspicious',
  'passphrase, keychain': 'password, pin, unlock, lock, keyring',
  token: 'yubikey, smart card, smartcard, hsm, hardware key, tpm',
  encrypted: 'encryption, at rest, plaintext, plain text, cipher',
  'password guessing, attack': 'brute force, bruteforce, fail2ban, bot, login attempts, credential stuffing',
  'backup, back up': 'copy, safeguard, disaster',
  'restore, recovery': 'recover, get back, bring back, died, dead, wiped, disaster, rebuild, lost everything',
  lose: 'dead, missing, forget, misplaced, destroyed, disappeared, vanished',
  'damaged, repair': 'corrupt, corruption, broken, malformed, garbled, fix',
  'erase, delete, remove': 'wipe, purge, clear, clean, clean up, get rid of, forgotten',
  'update, new version': 'upgrade, latest, newest, newer, patch, up to date, outdated, out of date',
  'going back, older version, rolled back':
    'downgrade, rollback, roll back, revert, previous version, old version, earlier version, undo',
  'changelog, releases': 'release notes, what is new, what new, what changed, version history',
  'expire, renew': 'lapse, expiry, expiration, prolong, extend, no longer valid, valid',
  log: 'logfile, logging, verbose, debug, trace',
  'audit log': 'audit trail, who did what',
  'report a bug':
    'support, contact, feedback, issue, bug, vulnerability, complain, forum, developers, maintainers',
  'self test, doctor': 'diagnose, diagnostics, sanity check, health check',
  'data directory': 'stored, store, saved, location, appdata, config file, data folder, home directory',
  folder: 'path, dir',
  'see, show': 'view, display, list, check, find out, inspect',
  change: 'edit, modify, alter, adjust, switch, set',
  'not, never': 'unable, no, refuse, fail',
}
