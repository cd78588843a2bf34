-- Loads, indexes and analyses weather observations. The parameter @rows sets their number.
CREATE TABLE station(id INTEGER PRIMARY KEY, name TEXT NOT NULL, region INTEGER NOT NULL);
INSERT INTO station SELECT value, printf('station-%04d', value), value * 7 % 40 FROM generate_series(0, 1999);

CREATE TABLE observation(
  id INTEGER PRIMARY KEY, station INTEGER NOT NULL, day TEXT NOT NULL, temperature INTEGER, note TEXT
);
WITH RECURSIVE draw(id, x) AS (
  SELECT 1, 12345 UNION ALL SELECT id + 1, x * 48271 % 2147483647 FROM draw WHERE id < @rows
)
INSERT INTO observation
SELECT id, x % 2000, date('2000-01-01', '+' || (x / 2000 % 7300) || ' days'), x / 7 % 600 - 200,
  CASE x / 11 % 4 WHEN 0 THEN 'light rain' WHEN 1 THEN 'clear sky' WHEN 2 THEN 'heavy rain' END || ' ' || x % 97
FROM draw;

CREATE INDEX observation_by_station ON observation(station, day);
CREATE INDEX observation_by_temperature ON observation(temperature);

SELECT region, substr(day, 1, 4) AS year, count(*), sum(temperature) / count(*), max(temperature)
FROM observation JOIN station ON station.id = observation.station
GROUP BY region, year ORDER BY region, year;

SELECT station, max(weekly) FROM (
  SELECT station, sum(temperature) OVER (PARTITION BY station ORDER BY day, id ROWS 6 PRECEDING) AS weekly
  FROM observation
) GROUP BY station ORDER BY 2 DESC, 1 LIMIT 100;

SELECT note, count(DISTINCT station) FROM observation WHERE note LIKE '%rain%' GROUP BY note ORDER BY note;

UPDATE observation SET temperature = temperature + 3 WHERE station % 10 = 0;
DELETE FROM observation WHERE temperature < -150;
SELECT count(*), sum(temperature) FROM observation;
