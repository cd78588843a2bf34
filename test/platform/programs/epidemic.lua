-- An agent-based epidemic on a contact network: objects, closures, tables, sorting, strings and garbage collection.
-- Usage: lua epidemic.lua OUTBREAKS
local outbreaks = tonumber(arg[1])
local POPULATION, CONTACTS = 20000, 5
math.randomseed(1)

local Person = {}
Person.__index = Person

function Person.new(id)
  return setmetatable({ id = id, age = math.random(0, 89), contacts = {} }, Person)
end

function Person:group()
  return string.format('%02d-%02d', self.age // 10 * 10, self.age // 10 * 10 + 9)
end

-- Preferential attachment: a person with many contacts is more likely to gain another.
local function network()
  local people, ends = { Person.new(1) }, { 1 }
  for id = 2, POPULATION do
    local person = Person.new(id)
    for _ = 1, CONTACTS do
      local other = people[ends[math.random(#ends)]]
      table.insert(person.contacts, other)
      table.insert(other.contacts, person)
      ends[#ends + 1] = other.id
    end
    people[id] = person
    ends[#ends + 1] = id
  end
  return people
end

-- A binary heap of events, earliest first.
local function eventQueue()
  local heap = {}
  local function push(event)
    local at = #heap + 1
    while at > 1 and heap[at // 2].time > event.time do
      heap[at] = heap[at // 2]
      at = at // 2
    end
    heap[at] = event
  end
  local function pop()
    local first, last = heap[1], table.remove(heap)
    local size, at = #heap, 1
    if size == 0 then return first end
    while 2 * at <= size do
      local child = 2 * at
      if child < size and heap[child + 1].time < heap[child].time then child = child + 1 end
      if heap[child].time >= last.time then break end
      heap[at] = heap[child]
      at = child
    end
    heap[at] = last
    return first
  end
  return push, pop
end

local function outbreak(people, transmission)
  local push, pop = eventQueue()
  local infected, log = {}, {}
  for _ = 1, 10 do push({ time = 0, person = people[math.random(#people)] }) end
  for event in pop do
    local person = event.person
    if not infected[person.id] then
      infected[person.id] = true
      log[#log + 1] = string.format('day=%d group=%s', math.floor(event.time), person:group())
      for _, contact in ipairs(person.contacts) do
        if not infected[contact.id] and math.random() < transmission then
          push({ time = event.time + 1 + 9 * math.random() * math.random(), person = contact })
        end
      end
    end
  end
  return table.concat(log, '\n')
end

local function report(log)
  local cases, rows = {}, {}
  for day, group in log:gmatch('day=(%d+) group=(%S+)') do
    local key = group .. ' on day ' .. day
    cases[key] = (cases[key] or 0) + 1
  end
  for key, count in pairs(cases) do rows[#rows + 1] = { key = key, count = count } end
  table.sort(rows, function(a, b) return a.count > b.count or (a.count == b.count and a.key < b.key) end)
  return string.format('%d rows, peak of %d cases aged %s', #rows, rows[1].count, rows[1].key)
end

local people = network()
for run = 1, outbreaks do print(run, report(outbreak(people, 0.3 + 0.05 * (run % 8)))) end
