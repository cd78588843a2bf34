/** The keywords of the pages for volunteers. `index.ts` explains the format. */
export const FOR_VOLUNTEERS = {
  'volunteers/volunteers': {
    '': 'what is Askee, how does it work, donate computing time, help science, new volunteer',
    'is-it-safe': `virus, malware, dangerous, risk, hacked, harm my computer, secure, steal or access my
      passwords, photos, documents or personal data, spy, trust the project, malicious code, misuse, mining,
      illegal, can they look at my screen, camera, keystrokes, browser history or mail, snoop, take control,
      break into my home network, is it a scam, is there a catch, should I be worried, can hackers get in, is
      Askee secure, can I trust it, read my files, can it damage or break my computer, what runs on my
      computer, viruses`,
    'learn-about-me': `privacy, anonymous, who I am, my name, location, identity, personal information, what
      researchers can see or know, data collected or shared about me, tracked, do they get my email address or
      IP, can others find out, employer, what is sent about me, what information leaves my computer, what data
      is collected, who can see me, am I anonymous`,
    'thank-me': `acknowledged, mentioned or named in the paper, recognition, credit, author, change or remove
      my name, certificate`,
    'cost-me': `money, earn, reward, benefit, get in return, electricity or power bill, energy use,
      consumption, watts, price, points, leaderboard, allowed on my work, company or school computer, do I get
      paid, do I have to pay, is it free, what do I get out of it, why should I help, expensive, carbon
      footprint, ranking, how much electricity does it use, what is in it for me, can I use my work computer`,
    'pause-or-stop': `turn off, take a break, temporarily, need my computer now, quit, leave a project, stop
      helping, opt out, withdraw, cancel or revoke consent, changed my mind, resume, unpause, how do I stop
      it, make it stop, stop for today or an hour, I am done volunteering, no longer want to take part,
      unsubscribe, end my participation, disable, start again, turn it off, undo a pause, leave the project,
      stop volunteering, stop it right now, remove a project`,
    'join-a-project': `sign up, register, account, get started, take part, become a volunteer, received a link
      or invitation, accept, scan, find or choose projects, list of projects, how can I help or contribute, a
      friend sent me a link, I got a QR code, lost the invitation, add a project, who is behind this project,
      is the project genuine, which projects are there, how do I volunteer`,
    'several-projects': `more than one, two projects at once, multiple, split or share time, favorite, prefer,
      all my devices, join another project, second computer`,
    'nothing-happens': `joined but idle, not doing anything, no tasks, no work, why waiting or paused, is it
      working, when will it start, is it doing anything, how do I know it is running, just sits there, CPU
      stays at zero`,
    'without-an-invitation': 'demo, practice, try it out, see how it works first',
    'ask-you': 'inbox, receive requests, offer my computer, spam invitations',
    renew: `consent expired or ran out, extend, keep helping, how long does my permission last, message that
      my consent is ending, consent expires soon`,
    'switch-off': `shut down, reboot, restart, turn off the computer in the middle of a task, leave it on,
      vacation, holiday, late, penalty, unfinished, does my computer need to be on all the time, will I lose
      progress if I reboot, away for a week, unplug, offline, internet goes down, lose the connection, can I
      turn off my computer`,
    alarm: 'warning, red alert, suspicious project',
    quarantine: `banned, blocked, kicked, punished, my computer gave a wrong or bad result, accused, no more
      work, overclocked, why am I blocked, my results were rejected`,
    'has-done': `my contribution, statistics, stats, history, totals, hours donated, how much have I helped,
      what is it working on or computing right now, open the dashboard, who is using my computer and for what,
      how many tasks have I finished, my points or score, progress, activity`,
    'work-count': 'useful, wasted, were my results accepted or used, made a difference',
    language: `translation, English, German, Spanish, French, Portuguese, Chinese, switch, dark mode, theme,
      appearance`,
  },
  'volunteers/rules': {
    '': 'settings, preferences, control resource usage',
    'change-the-rules': 'settings, preferences, configure, edit, reset',
    'at-night': `schedule, set working hours, times of day, overnight, evenings, weekends, weekdays, not
      during the day or office hours, while I sleep, choose when it runs, between certain hours, from 9 to 5,
      am, pm, after work, only after 6pm, quiet hours, timer, run only at certain times, set a schedule`,
    fan: `hot, overheating, heat, warm, temperature, loud, noise, noisy, CPU usage too high, 100 percent,
      limit or reduce the cores, use less or more CPU, all cores, throttle, fan spins, sounds loud, blowing,
      maxes out my processor, uses too much CPU, use less power, go easy, run cooler, lower the load, how many
      cores, full speed, contribute more, leave some cores free, computer gets hot, runs hot, too loud, high
      CPU usage, use fewer cores`,
    'limit-memory': 'too much RAM, eats or hogs memory, reduce, cap storage, uses too much memory',
    battery: 'drains, unplugged, charger, only when plugged in, battery life, laptop',
    games: `gaming, playing, video calls, movies, streaming, certain apps, exclude, alongside BOINC, frame
      rate drops, FPS, while I play, watch videos or render`,
    'while-i-use': `run all the time, always, 24/7, not only when idle, start right now, force, while I am
      working, in the background`,
    awake: `goes to sleep, hibernate, standby, lid closed, screen off or locked, prevent sleep, computer will
      not sleep, stops when the lid is shut, power saving, screensaver`,
    traffic: `internet usage, bandwidth, data cap or plan, monthly allowance, metered, mobile hotspot,
      downloads or uploads too much, slows my wifi, throttle, eats my internet, how much does it download,
      uses too much data, network usage, limited connection, slow internet, data usage, limit bandwidth`,
    'without-a-screen': 'headless, no monitor, dedicated computer, over ssh',
    defaults: `list of settings, idle time, delay before it starts, minutes of inactivity, syntax, start
      sooner or later after I walk away`,
    'come-back': 'move the mouse, return, interrupted, is progress or work lost, frozen',
    wear: 'SSD lifespan, damage or harm my hardware, writes, shorten its life',
    'slow-down': `laggy, sluggish, slower, performance, stutters, freezes, unresponsive, affects my work, my
      computer is slow since I installed it, makes everything lag, will I notice`,
  },
  'volunteers/browser-tab': {
    '': 'without installing anything, no download, website, web page',
    'close-or-hide': 'keep the tab open, background, switch tabs, minimize',
    phones: 'iPhone, Android, iPad, tablet, mobile, Chromebook, Firefox, Safari, Chrome',
  },
  'volunteers/new-computer': {
    '': `bought a new laptop, replace my PC, transfer, migrate, keep my credit, reinstall the system, got a
      new computer, switch computers, keep my account and history`,
    'make-a-recovery': 'back up my account, save, lost my code or sheet',
    'restore-on': 'old computer died or broke, get my history back',
  },
}
