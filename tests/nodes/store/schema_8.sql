-- A node's database of schema 8: that of schema_7.sql, as commit a068c2f5 upgraded it, with a site.
BEGIN TRANSACTION;
CREATE TABLE allotment (
	id VARCHAR NOT NULL, 
	station_id VARCHAR, 
	default_w INTEGER, 
	disobeys BOOLEAN NOT NULL, 
	number BIGINT NOT NULL, 
	grants TEXT NOT NULL, 
	wiring VARCHAR, 
	is_cleared BOOLEAN NOT NULL, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
CREATE TABLE card (
	id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	expires_ms BIGINT, 
	parent VARCHAR, 
	is_app BOOLEAN NOT NULL, 
	created_ms BIGINT NOT NULL, 
	is_deleted BOOLEAN, 
	deletions TEXT, 
	concurrent BOOLEAN, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "card" VALUES('BLOCKED','ivo','BLOCKED',NULL,NULL,0,1798278244697,0,'[]',0);
INSERT INTO "card" VALUES('EXPIRED','eva','ACCEPTED',1000,NULL,0,1798278244681,0,'[]',0);
INSERT INTO "card" VALUES('FREEVEND','guests','ACCEPTED',NULL,NULL,0,1798278244810,0,'[]',1);
INSERT INTO "card" VALUES('TAG1','ana','ACCEPTED',NULL,'Family',0,1798278244669,0,'[]',0);
INSERT INTO "card" VALUES('TAG2','rui','ACCEPTED',NULL,'Family',0,1798278244676,0,'[]',0);
CREATE TABLE charging_point (
	id VARCHAR NOT NULL, 
	name VARCHAR NOT NULL, 
	lat FLOAT, 
	lon FLOAT, 
	address VARCHAR, 
	max_power_w INTEGER NOT NULL, 
	connector VARCHAR, 
	connector_label VARCHAR, 
	price_per_kwh_minor INTEGER NOT NULL, 
	currency VARCHAR NOT NULL, 
	terms TEXT NOT NULL, 
	maintenance BOOLEAN NOT NULL, 
	fault VARCHAR, 
	file_digest VARCHAR, 
	changed_ms BIGINT NOT NULL, 
	updated_ms BIGINT NOT NULL, 
	epoch BIGINT NOT NULL, 
	seq BIGINT NOT NULL, 
	time_zone VARCHAR, station_state VARCHAR, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "charging_point" VALUES('server1.centro-01','Centro',NULL,NULL,NULL,22000,NULL,NULL,1000,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000}',0,NULL,NULL,1798278244641,1798278244893,1,7,NULL,NULL);
INSERT INTO "charging_point" VALUES('server1.centro-02','Centro',NULL,NULL,NULL,22000,NULL,NULL,1000,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000}',0,NULL,NULL,1798278244641,1798278244641,1,1,NULL,NULL);
CREATE TABLE idempotency_key (
	id INTEGER NOT NULL, 
	"key" VARCHAR NOT NULL, 
	fingerprint VARCHAR NOT NULL, 
	status INTEGER NOT NULL, 
	body TEXT NOT NULL, 
	location VARCHAR, 
	epoch BIGINT, 
	seq BIGINT, 
	created_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE journal (
	ver INTEGER NOT NULL, 
	node VARCHAR NOT NULL, 
	epoch BIGINT NOT NULL, 
	point_id VARCHAR NOT NULL, 
	point_seq BIGINT NOT NULL, 
	type VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	data TEXT NOT NULL, 
	PRIMARY KEY (ver)
);
INSERT INTO "journal" VALUES(1,'server1',1,'server1.centro-01',1,'point.created',1798278244641,'{"spec":{"name":"Centro","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":null,"price_per_kwh_minor":1000,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null,"time_zone":null}}');
INSERT INTO "journal" VALUES(2,'server1',1,'server1.centro-02',1,'point.created',1798278244641,'{"spec":{"name":"Centro","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":null,"price_per_kwh_minor":1000,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null,"time_zone":null}}');
INSERT INTO "journal" VALUES(3,'server1',1,'server1.centro-01',2,'reservation.reserved',1798278244854,'{"reservation_id":"server1.centro-01.r1-2","driver_id":"ana","start_ms":1798278244854,"end_ms":1798285444854,"price_per_kwh_minor":1000,"currency":"BRL","created_ms":1798278244854,"open_ended":true}');
INSERT INTO "journal" VALUES(4,'server1',1,'server1.centro-01',3,'session.started',1798278244854,'{"session_id":"server1.centro-01.s1-3","reservation_id":"server1.centro-01.r1-2","driver_id":"ana","start_ms":1798278244854,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":1000,"currency":"BRL","station_id":"CP1","transaction_id":"494572438","id_tag":"TAG1","meter_start_wh":1000,"began_ms":1798272844000}');
INSERT INTO "journal" VALUES(5,'server1',1,'server1.centro-01',4,'session.stopped',1798278244865,'{"session_id":"server1.centro-01.s1-3","reservation_id":"server1.centro-01.r1-2","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1798278244865,"energy_wh":6000,"cost_minor":6000,"reason":"driver","implausible_wh":null,"metered_ms":1798274644000,"meter_stop_wh":7000,"meter_peak_wh":null,"stop_reason":"Local","stopped_ms":1798274644000}');
INSERT INTO "journal" VALUES(6,'server1',1,'server1.centro-01',5,'reservation.reserved',1798278244879,'{"reservation_id":"server1.centro-01.r1-5","driver_id":"rui","start_ms":1798278244879,"end_ms":1798285444879,"price_per_kwh_minor":1000,"currency":"BRL","created_ms":1798278244879,"open_ended":true}');
INSERT INTO "journal" VALUES(7,'server1',1,'server1.centro-01',6,'session.started',1798278244879,'{"session_id":"server1.centro-01.s1-6","reservation_id":"server1.centro-01.r1-5","driver_id":"rui","start_ms":1798278244879,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":1000,"currency":"BRL","station_id":"CP1","transaction_id":"1492054592","id_tag":"TAG2","meter_start_wh":7000,"began_ms":1798276444000}');
INSERT INTO "journal" VALUES(8,'server1',1,'server1.centro-01',7,'session.metered',1798278244893,'{"session_id":"server1.centro-01.s1-6","energy_wh":2000,"metered_ms":1798277644000,"cost_minor":2000,"implausible_wh":null,"meter_stop_wh":9000,"meter_peak_wh":null}');
CREATE TABLE node (
	id VARCHAR NOT NULL, 
	schema_version INTEGER NOT NULL, 
	epoch BIGINT NOT NULL, 
	ver BIGINT NOT NULL, 
	created_ms BIGINT NOT NULL, 
	started_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "node" VALUES('server1',8,3,8,1798278244144,1798200000000);
CREATE TABLE reservation (
	id VARCHAR NOT NULL, 
	point_id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	start_ms BIGINT NOT NULL, 
	end_ms BIGINT NOT NULL, 
	released_ms BIGINT, 
	trip_id VARCHAR, 
	trip_stop INTEGER, 
	trip_points TEXT, 
	idempotency_key VARCHAR, 
	price_per_kwh_minor INTEGER NOT NULL, 
	currency VARCHAR NOT NULL, 
	extended BOOLEAN NOT NULL, 
	reason VARCHAR, 
	created_ms BIGINT NOT NULL, 
	epoch BIGINT NOT NULL, 
	seq BIGINT NOT NULL, 
	open_ended BOOLEAN, departure_ms BIGINT, wanted_wh BIGINT, 
	PRIMARY KEY (id)
);
INSERT INTO "reservation" VALUES('server1.centro-01.r1-2','server1.centro-01','ana','FULFILLED',1798278244854,1798285444854,1798278244865,NULL,NULL,NULL,NULL,1000,'BRL',0,'driver',1798278244854,1,4,1,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.centro-01.r1-5','server1.centro-01','rui','ACTIVE',1798278244879,1798285444879,NULL,NULL,NULL,NULL,NULL,1000,'BRL',0,NULL,1798278244879,1,6,1,NULL,NULL);
CREATE TABLE session (
	id VARCHAR NOT NULL, 
	point_id VARCHAR NOT NULL, 
	reservation_id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	started_ms BIGINT NOT NULL, 
	ended_ms BIGINT, 
	energy_wh BIGINT NOT NULL, 
	cost_minor BIGINT NOT NULL, 
	price_per_kwh_minor INTEGER NOT NULL, 
	currency VARCHAR NOT NULL, 
	max_power_w INTEGER NOT NULL, 
	max_energy_wh BIGINT, 
	metered_ms BIGINT, 
	reason VARCHAR, 
	epoch BIGINT NOT NULL, 
	seq BIGINT NOT NULL, 
	implausible_wh BIGINT, 
	station_id VARCHAR, 
	transaction_id VARCHAR, 
	id_tag VARCHAR, 
	stop_reason VARCHAR, 
	meter_start_wh BIGINT, 
	meter_stop_wh BIGINT, 
	meter_peak_wh BIGINT, start_key VARCHAR, departure_ms BIGINT, wanted_wh BIGINT, 
	PRIMARY KEY (id)
);
INSERT INTO "session" VALUES('server1.centro-01.s1-3','server1.centro-01','server1.centro-01.r1-2','ana','COMPLETED',1798272844000,1798274644000,6000,6000,1000,'BRL',22000,NULL,1798274644000,'driver',1,4,NULL,'CP1','494572438','TAG1','Local',1000,7000,NULL,NULL,NULL,NULL);
INSERT INTO "session" VALUES('server1.centro-01.s1-6','server1.centro-01','server1.centro-01.r1-5','rui','ACTIVE',1798276444000,NULL,2000,2000,1000,'BRL',22000,NULL,1798277644000,NULL,1,7,NULL,'CP1','1492054592','TAG2',NULL,7000,9000,NULL,NULL,NULL,NULL);
CREATE TABLE site (
	id VARCHAR NOT NULL, 
	name VARCHAR NOT NULL, 
	time_zone VARCHAR, 
	voltage_v INTEGER NOT NULL, 
	limit_w BIGINT, 
	limit_a FLOAT, 
	circuits TEXT NOT NULL, 
	points TEXT NOT NULL, 
	scheduler VARCHAR NOT NULL, 
	period_s INTEGER NOT NULL, 
	min_power_w INTEGER, 
	schedule TEXT NOT NULL, 
	load TEXT NOT NULL, 
	solar TEXT NOT NULL, 
	meter TEXT, 
	prices TEXT NOT NULL, 
	grid_limits TEXT NOT NULL, 
	file_digest VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "site" VALUES('server1.depot','Depot',NULL,230,50000,NULL,'[]','[{"point_id":"server1.centro-01","circuit":null,"phases":["L1","L2","L3"],"reserved_w":0,"min_power_w":null}]','fair',60,NULL,'[]','[]','[]',NULL,'[]','[]',NULL);
CREATE TABLE station (
	id VARCHAR NOT NULL, 
	registration VARCHAR NOT NULL, 
	connectors TEXT NOT NULL, 
	protocol VARCHAR, 
	vendor VARCHAR, 
	model VARCHAR, 
	serial VARCHAR, 
	firmware VARCHAR, 
	password_hash VARCHAR, 
	next_password_hash VARCHAR, 
	last_seen_ms BIGINT, 
	created_ms BIGINT NOT NULL, 
	certificate_name VARCHAR, 
	pending TEXT, 
	inoperative TEXT, 
	lenient BOOLEAN, unassigned TEXT, app_tags TEXT, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "station" VALUES('CP1','ACCEPTED','[{"connector":1,"point_id":"server1.centro-01"},{"connector":2,"point_id":"server1.centro-02"}]','ocpp1.6','Acme','M1',NULL,NULL,NULL,NULL,1798278244899,1798278244658,NULL,'[]','[]',1,NULL,NULL);
CREATE TABLE trip (
	id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	idempotency_key VARCHAR NOT NULL, 
	fingerprint VARCHAR NOT NULL, 
	wanted TEXT NOT NULL, 
	stops TEXT NOT NULL, 
	reason VARCHAR, 
	failed_stop INTEGER, 
	created_ms BIGINT NOT NULL, 
	decided_ms BIGINT, 
	settled BOOLEAN NOT NULL, 
	cancel_asked BOOLEAN NOT NULL, 
	outcomes TEXT NOT NULL, 
	epoch BIGINT NOT NULL, 
	seq BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE INDEX reservation_trip ON reservation (trip_id) WHERE trip_id IS NOT NULL;
CREATE INDEX reservation_driver ON reservation (driver_id, created_ms, id, status);
CREATE INDEX session_open ON session (point_id) WHERE station_id IS NOT NULL AND stop_reason IS NULL;
CREATE INDEX session_transaction ON session (station_id, transaction_id) WHERE station_id IS NOT NULL;
CREATE INDEX session_driver ON session (driver_id, started_ms, id, status);
CREATE INDEX trip_under_way ON trip (id) WHERE settled IS 0 OR cancel_asked IS 1;
CREATE INDEX trip_driver ON trip (driver_id, created_ms, id);
CREATE INDEX journal_settings ON journal (point_id, ver) WHERE type in ('point.created', 'point.changed');
CREATE UNIQUE INDEX idempotency_key_key ON idempotency_key ("key");
COMMIT;
