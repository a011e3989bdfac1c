-- A node's database of schema 5, as commit 3b3a11a wrote it: a station that charges, and cards, one of them deleted.
BEGIN TRANSACTION;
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
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "card" VALUES('BLOCKED','ivo','BLOCKED',NULL,NULL,0,1798249915813,0,'[]');
INSERT INTO "card" VALUES('EXPIRED','eva','ACCEPTED',1000,NULL,0,1798249915810,0,'[]');
INSERT INTO "card" VALUES('TAG1','ana','ACCEPTED',NULL,'Family',0,1798249915802,0,'[]');
INSERT INTO "card" VALUES('TAG2','rui','ACCEPTED',NULL,'Family',0,1798249915803,1,'[{"at_ms":1798249915882,"driver_id":"rui"}]');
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
	time_zone VARCHAR, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "charging_point" VALUES('server1.centro-01','Centro',NULL,NULL,NULL,22000,NULL,NULL,1000,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000}',0,NULL,NULL,1798249915794,1798249915870,1,4,NULL);
INSERT INTO "charging_point" VALUES('server1.centro-02','Centro',NULL,NULL,NULL,22000,NULL,NULL,1000,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000}',0,NULL,NULL,1798249915794,1798249915794,1,1,NULL);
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
INSERT INTO "journal" VALUES(1,'server1',1,'server1.centro-01',1,'point.created',1798249915794,'{"spec":{"name":"Centro","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":null,"price_per_kwh_minor":1000,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null,"time_zone":null}}');
INSERT INTO "journal" VALUES(2,'server1',1,'server1.centro-02',1,'point.created',1798249915794,'{"spec":{"name":"Centro","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":null,"price_per_kwh_minor":1000,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null,"time_zone":null}}');
INSERT INTO "journal" VALUES(3,'server1',1,'server1.centro-01',2,'reservation.reserved',1798249915858,'{"reservation_id":"server1.centro-01.r1-2","driver_id":"ana","start_ms":1798249915858,"end_ms":1798257115858,"price_per_kwh_minor":1000,"currency":"BRL","created_ms":1798249915858,"open_ended":true}');
INSERT INTO "journal" VALUES(4,'server1',1,'server1.centro-01',3,'session.started',1798249915858,'{"session_id":"server1.centro-01.s1-3","reservation_id":"server1.centro-01.r1-2","driver_id":"ana","start_ms":1798249915858,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":1000,"currency":"BRL","station_id":"CP1","transaction_id":"1281410571","id_tag":"TAG1","meter_start_wh":1000,"began_ms":1798249915000}');
INSERT INTO "journal" VALUES(5,'server1',1,'server1.centro-01',4,'session.metered',1798249915870,'{"session_id":"server1.centro-01.s1-3","energy_wh":10,"metered_ms":1798249915000,"cost_minor":10,"implausible_wh":null,"meter_stop_wh":1010,"meter_peak_wh":null}');
CREATE TABLE node (
	id VARCHAR NOT NULL, 
	schema_version INTEGER NOT NULL, 
	epoch BIGINT NOT NULL, 
	ver BIGINT NOT NULL, 
	created_ms BIGINT NOT NULL, 
	started_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "node" VALUES('server1',5,1,5,1798249915596,1798249915596);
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
	open_ended BOOLEAN, 
	PRIMARY KEY (id)
);
INSERT INTO "reservation" VALUES('server1.centro-01.r1-2','server1.centro-01','ana','ACTIVE',1798249915858,1798257115858,NULL,NULL,NULL,NULL,NULL,1000,'BRL',0,NULL,1798249915858,1,3,1);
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
	meter_peak_wh BIGINT, 
	PRIMARY KEY (id)
);
INSERT INTO "session" VALUES('server1.centro-01.s1-3','server1.centro-01','server1.centro-01.r1-2','ana','ACTIVE',1798249915000,NULL,10,10,1000,'BRL',22000,NULL,1798249915000,NULL,1,4,NULL,'CP1','1281410571','TAG1',NULL,1000,1010,NULL);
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
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "station" VALUES('CP1','ACCEPTED','[{"connector":1,"point_id":"server1.centro-01"},{"connector":2,"point_id":"server1.centro-02"}]','ocpp1.6','Acme','M1',NULL,NULL,NULL,NULL,1798249915878,1798249915799,NULL,'[]','[]');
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
CREATE INDEX reservation_driver ON reservation (driver_id, created_ms, id, status);
CREATE INDEX reservation_trip ON reservation (trip_id) WHERE trip_id IS NOT NULL;
CREATE INDEX session_driver ON session (driver_id, started_ms, id, status);
CREATE INDEX session_open ON session (point_id) WHERE station_id IS NOT NULL AND stop_reason IS NULL;
CREATE INDEX session_transaction ON session (station_id, transaction_id) WHERE station_id IS NOT NULL;
CREATE INDEX trip_driver ON trip (driver_id, created_ms, id);
CREATE INDEX trip_under_way ON trip (id) WHERE settled IS 0 OR cancel_asked IS 1;
CREATE INDEX journal_settings ON journal (point_id, ver) WHERE type in ('point.created', 'point.changed');
CREATE UNIQUE INDEX idempotency_key_key ON idempotency_key ("key");
COMMIT;
