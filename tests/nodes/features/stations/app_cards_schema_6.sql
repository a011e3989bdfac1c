-- A database of schema 6, as commit f8242494 wrote it, with app cards in use: see test_app_tags.py.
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
	concurrent BOOLEAN, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "card" VALUES('ANA1','ana','ACCEPTED',NULL,NULL,0,0,0,'[]',0);
INSERT INTO "card" VALUES('APP4GCDCYDKEH5JF','bia','ACCEPTED',NULL,NULL,1,1777878001212,0,'[]',0);
INSERT INTO "card" VALUES('APPAKYV56DVMJTWV','eva','ACCEPTED',NULL,NULL,1,1777878000709,0,'[]',0);
INSERT INTO "card" VALUES('APPHQNN7F6SESF5C','davi','ACCEPTED',NULL,NULL,1,1777878000207,0,'[]',0);
INSERT INTO "card" VALUES('APPOQMN7FXTQNTPU','caio','ACCEPTED',NULL,NULL,1,1777878202318,0,'[]',0);
INSERT INTO "card" VALUES('APPQJF27D2NQ3RGT','ivo','ACCEPTED',NULL,NULL,1,1777878201816,0,'[]',0);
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
INSERT INTO "charging_point" VALUES('server1.p1','Centro',NULL,NULL,NULL,22000,NULL,NULL,1000,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000}',0,NULL,NULL,1777878000000,1777878001712,1,4,NULL);
INSERT INTO "charging_point" VALUES('server1.p2','Centro',NULL,NULL,NULL,22000,NULL,NULL,1000,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000}',0,NULL,NULL,1777878000000,1777878202316,1,6,NULL);
INSERT INTO "charging_point" VALUES('server1.p3','Centro',NULL,NULL,NULL,22000,NULL,NULL,1000,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000}',0,NULL,NULL,1777878000000,1777878180711,1,5,NULL);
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
INSERT INTO "journal" VALUES(1,'server1',1,'server1.p1',1,'point.created',1777878000000,'{"spec":{"name":"Centro","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":null,"price_per_kwh_minor":1000,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null,"time_zone":null}}');
INSERT INTO "journal" VALUES(2,'server1',1,'server1.p2',1,'point.created',1777878000000,'{"spec":{"name":"Centro","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":null,"price_per_kwh_minor":1000,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null,"time_zone":null}}');
INSERT INTO "journal" VALUES(3,'server1',1,'server1.p3',1,'point.created',1777878000000,'{"spec":{"name":"Centro","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":null,"price_per_kwh_minor":1000,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null,"time_zone":null}}');
INSERT INTO "journal" VALUES(4,'server1',1,'server1.p3',2,'reservation.reserved',1777878000206,'{"reservation_id":"server1.p3.r1-2","driver_id":"davi","start_ms":1777878800000,"end_ms":1777881600000,"price_per_kwh_minor":1000,"currency":"BRL","created_ms":1777878000206,"open_ended":false}');
INSERT INTO "journal" VALUES(5,'server1',1,'server1.p3',3,'reservation.reserved',1777878000707,'{"reservation_id":"server1.p3.r1-3","driver_id":"eva","start_ms":1777878000707,"end_ms":1777878800000,"price_per_kwh_minor":1000,"currency":"BRL","created_ms":1777878000707,"open_ended":true}');
INSERT INTO "journal" VALUES(6,'server1',1,'server1.p3',4,'session.started',1777878000707,'{"session_id":"server1.p3.s1-4","reservation_id":"server1.p3.r1-3","driver_id":"eva","start_ms":1777878000707,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":1000,"currency":"BRL","station_id":null,"transaction_id":null,"id_tag":null,"meter_start_wh":null,"began_ms":null}');
INSERT INTO "journal" VALUES(7,'server1',1,'server1.p1',2,'reservation.reserved',1777878001209,'{"reservation_id":"server1.p1.r1-2","driver_id":"bia","start_ms":1777878001209,"end_ms":1777885201209,"price_per_kwh_minor":1000,"currency":"BRL","created_ms":1777878001209,"open_ended":true}');
INSERT INTO "journal" VALUES(8,'server1',1,'server1.p1',3,'session.started',1777878001209,'{"session_id":"server1.p1.s1-3","reservation_id":"server1.p1.r1-2","driver_id":"bia","start_ms":1777878001209,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":1000,"currency":"BRL","station_id":null,"transaction_id":null,"id_tag":null,"meter_start_wh":null,"began_ms":null}');
INSERT INTO "journal" VALUES(9,'server1',1,'server1.p1',4,'session.attached',1777878001712,'{"session_id":"server1.p1.s1-3","station_id":"CP1","transaction_id":"2623774","id_tag":"APP4GCDCYDKEH5JF","meter_start_wh":1000,"started_ms":1777878001209,"driver_id":"bia"}');
INSERT INTO "journal" VALUES(10,'server1',1,'server1.p3',5,'session.stopped',1777878180711,'{"session_id":"server1.p3.s1-4","reservation_id":"server1.p3.r1-3","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1777878180711,"energy_wh":0,"cost_minor":0,"reason":"station","implausible_wh":null,"metered_ms":null,"meter_stop_wh":null,"meter_peak_wh":null,"stop_reason":null,"stopped_ms":null}');
INSERT INTO "journal" VALUES(11,'server1',1,'server1.p2',2,'reservation.reserved',1777878201813,'{"reservation_id":"server1.p2.r1-2","driver_id":"ivo","start_ms":1777878201813,"end_ms":1777885401813,"price_per_kwh_minor":1000,"currency":"BRL","created_ms":1777878201813,"open_ended":true}');
INSERT INTO "journal" VALUES(12,'server1',1,'server1.p2',3,'session.started',1777878201813,'{"session_id":"server1.p2.s1-3","reservation_id":"server1.p2.r1-2","driver_id":"ivo","start_ms":1777878201813,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":1000,"currency":"BRL","station_id":null,"transaction_id":null,"id_tag":null,"meter_start_wh":null,"began_ms":null}');
INSERT INTO "journal" VALUES(13,'server1',1,'server1.p2',4,'session.stopped',1777878201816,'{"session_id":"server1.p2.s1-3","reservation_id":"server1.p2.r1-2","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1777878201816,"energy_wh":0,"cost_minor":0,"reason":"station","implausible_wh":null,"metered_ms":null,"meter_stop_wh":null,"meter_peak_wh":null,"stop_reason":null,"stopped_ms":null}');
INSERT INTO "journal" VALUES(14,'server1',1,'server1.p2',5,'reservation.reserved',1777878202316,'{"reservation_id":"server1.p2.r1-5","driver_id":"caio","start_ms":1777878202316,"end_ms":1777885402316,"price_per_kwh_minor":1000,"currency":"BRL","created_ms":1777878202316,"open_ended":true}');
INSERT INTO "journal" VALUES(15,'server1',1,'server1.p2',6,'session.started',1777878202316,'{"session_id":"server1.p2.s1-6","reservation_id":"server1.p2.r1-5","driver_id":"caio","start_ms":1777878202316,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":1000,"currency":"BRL","station_id":null,"transaction_id":null,"id_tag":null,"meter_start_wh":null,"began_ms":null}');
CREATE TABLE node (
	id VARCHAR NOT NULL, 
	schema_version INTEGER NOT NULL, 
	epoch BIGINT NOT NULL, 
	ver BIGINT NOT NULL, 
	created_ms BIGINT NOT NULL, 
	started_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "node" VALUES('server1',6,1,15,1777878000000,1777878000000);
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
INSERT INTO "reservation" VALUES('server1.p3.r1-2','server1.p3','davi','RESERVED',1777878800000,1777881600000,NULL,NULL,NULL,NULL,NULL,1000,'BRL',0,NULL,1777878000206,1,2,0);
INSERT INTO "reservation" VALUES('server1.p3.r1-3','server1.p3','eva','FULFILLED',1777878000707,1777878800000,1777878180711,NULL,NULL,NULL,NULL,1000,'BRL',0,'station',1777878000707,1,5,1);
INSERT INTO "reservation" VALUES('server1.p1.r1-2','server1.p1','bia','ACTIVE',1777878001209,1777885201209,NULL,NULL,NULL,NULL,NULL,1000,'BRL',0,NULL,1777878001209,1,3,1);
INSERT INTO "reservation" VALUES('server1.p2.r1-2','server1.p2','ivo','FULFILLED',1777878201813,1777885401813,1777878201816,NULL,NULL,NULL,NULL,1000,'BRL',0,'station',1777878201813,1,4,1);
INSERT INTO "reservation" VALUES('server1.p2.r1-5','server1.p2','caio','ACTIVE',1777878202316,1777885402316,NULL,NULL,NULL,NULL,NULL,1000,'BRL',0,NULL,1777878202316,1,6,1);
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
INSERT INTO "session" VALUES('server1.p3.s1-4','server1.p3','server1.p3.r1-3','eva','COMPLETED',1777878000707,1777878180711,0,0,1000,'BRL',22000,NULL,NULL,'station',1,5,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "session" VALUES('server1.p1.s1-3','server1.p1','server1.p1.r1-2','bia','ACTIVE',1777878001209,NULL,0,0,1000,'BRL',22000,NULL,NULL,NULL,1,4,NULL,'CP1','2623774','APP4GCDCYDKEH5JF',NULL,1000,1000,NULL);
INSERT INTO "session" VALUES('server1.p2.s1-3','server1.p2','server1.p2.r1-2','ivo','COMPLETED',1777878201813,1777878201816,0,0,1000,'BRL',22000,NULL,NULL,'station',1,4,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "session" VALUES('server1.p2.s1-6','server1.p2','server1.p2.r1-5','caio','ACTIVE',1777878202316,NULL,0,0,1000,'BRL',22000,NULL,NULL,NULL,1,6,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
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
	lenient BOOLEAN, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "station" VALUES('CP1','ACCEPTED','[{"connector":1,"point_id":"server1.p1"},{"connector":2,"point_id":"server1.p2"}]','ocpp1.6','Acme','M1',NULL,NULL,NULL,NULL,1777878000006,1777878000000,NULL,'[]','[]',0);
INSERT INTO "station" VALUES('CP2','ACCEPTED','[{"connector":1,"point_id":"server1.p3"}]','ocpp1.6','Acme','M1',NULL,NULL,NULL,NULL,1777878001209,1777878000003,NULL,'[]','[]',0);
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
CREATE INDEX session_driver ON session (driver_id, started_ms, id, status);
CREATE INDEX session_transaction ON session (station_id, transaction_id) WHERE station_id IS NOT NULL;
CREATE INDEX session_open ON session (point_id) WHERE station_id IS NOT NULL AND stop_reason IS NULL;
CREATE INDEX trip_driver ON trip (driver_id, created_ms, id);
CREATE INDEX trip_under_way ON trip (id) WHERE settled IS 0 OR cancel_asked IS 1;
CREATE INDEX journal_settings ON journal (point_id, ver) WHERE type in ('point.created', 'point.changed');
CREATE UNIQUE INDEX idempotency_key_key ON idempotency_key ("key");
COMMIT;
