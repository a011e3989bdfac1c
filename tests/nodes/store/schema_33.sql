-- A node's database of schema 33, written by commit 92358b84: reservations, a trip, stations, sites, bills and cards.
PRAGMA user_version = -1843038155;
PRAGMA application_id = 1269526018;
BEGIN TRANSACTION;
CREATE TABLE alert (
	id VARCHAR NOT NULL, 
	kind VARCHAR NOT NULL, 
	subject VARCHAR NOT NULL, 
	since_ms BIGINT NOT NULL, 
	details TEXT NOT NULL, 
	told TEXT NOT NULL, 
	closed_ms BIGINT, 
	PRIMARY KEY (id)
);
INSERT INTO "alert" VALUES('server1.a1799544630423-1','doubtful_bill','server1.patio-01.s1-6',1799544630423,'{"station_id":"PATIO","point_name":null,"site_id":null,"last_seen_ms":null,"fault":"during session server1.patio-01.s1-6, its clock may have been set forward: 30 min without energy are not billed as time. Check its time source","reports":null,"energy_wh":null,"free_bytes":null,"total_bytes":null,"bill_id":null}','[]',NULL);
CREATE TABLE allotment (
	id VARCHAR NOT NULL, 
	station_id VARCHAR, 
	default_w INTEGER, 
	disobeys BOOLEAN NOT NULL, 
	number BIGINT NOT NULL, 
	grants TEXT NOT NULL, 
	wiring VARCHAR, 
	is_cleared BOOLEAN NOT NULL, 
	traits TEXT, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID;
INSERT INTO "allotment" VALUES('server1.patio-02',NULL,0,0,0,'[]','/0/3x230V',0,'{"form":null,"takes_tx_profile":true,"has_taken_grant":false,"replaces_profiles":true,"keeps_profiles":null,"readings":[],"sample_s":null,"answers_trigger":null,"has_obeyed":false,"followed_s":null,"ends_at_zero":0}');
INSERT INTO "allotment" VALUES('server1.patio-03',NULL,0,0,0,'[]','/0/3x230V',0,'{"form":null,"takes_tx_profile":true,"has_taken_grant":false,"replaces_profiles":true,"keeps_profiles":null,"readings":[],"sample_s":null,"answers_trigger":null,"has_obeyed":false,"followed_s":null,"ends_at_zero":0}');
CREATE TABLE archived_readings (
	id VARCHAR NOT NULL, 
	file VARCHAR NOT NULL, 
	count INTEGER NOT NULL, 
	curve TEXT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE bill (
	id VARCHAR NOT NULL, 
	number INTEGER NOT NULL, 
	kind VARCHAR NOT NULL, 
	cause VARCHAR NOT NULL, 
	session_id VARCHAR, 
	reservation_id VARCHAR, 
	point_id VARCHAR NOT NULL, 
	site_id VARCHAR, 
	driver_id VARCHAR NOT NULL, 
	id_tag VARCHAR, 
	tariff_id VARCHAR, 
	price_per_kwh_minor BIGINT NOT NULL, 
	time_zone VARCHAR, 
	currency VARCHAR NOT NULL, 
	started_ms BIGINT NOT NULL, 
	ended_ms BIGINT NOT NULL, 
	issued_ms BIGINT NOT NULL, 
	energy_wh BIGINT NOT NULL, 
	excl_minor BIGINT NOT NULL, 
	incl_minor BIGINT NOT NULL, 
	credits VARCHAR, 
	replaces VARCHAR, 
	issued_by VARCHAR, 
	reason VARCHAR, 
	periods TEXT NOT NULL, 
	lines TEXT NOT NULL, 
	taxes TEXT NOT NULL, 
	place TEXT NOT NULL, 
	corrections TEXT, 
	has_net_prices BOOLEAN NOT NULL, 
	session_seq BIGINT, 
	folded_driver VARCHAR, 
	company_address VARCHAR, 
	tax_number VARCHAR, 
	PRIMARY KEY (number)
);
INSERT INTO "bill" VALUES('server1.b1',1,'bill','session','server1.norte-02.s1-5','server1.norte-02.r1-4','server1.norte-02',NULL,'caio',NULL,NULL,149,NULL,'BRL',1799544625920,1799544629938,1799544629938,15,2,2,NULL,NULL,NULL,NULL,'[{"start_s":1799544625,"duration_s":4,"state":"charging","energy_wh":15,"power_w":null,"current_a":null,"is_skipped":null}]','[{"kind":"energy","volume":15,"quantity":"0.015","unit":"kWh","unit_price":"1.49","tax_percent":null,"excl_minor":2,"incl_minor":2,"from_s":1799544625,"until_s":1799544629,"step_surplus":"0"}]','[]','{"name":"Rodoviária Norte","address":null,"lat":-12.24,"lon":-38.95,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":null,"company":null}',NULL,0,7,'caio',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b2',2,'bill','session','server1.patio-01.s1-6','server1.patio-01.r1-5','server1.patio-01',NULL,'lúcia','05AA0001','server1.standard.v1',152,NULL,'BRL',1799534430000,1799536230000,1799544630432,8000,1231,1453,NULL,NULL,NULL,NULL,'[{"start_s":1799534430,"duration_s":1800,"state":"charging","energy_wh":8000,"power_w":null,"current_a":null,"is_skipped":null}]','[{"kind":"energy","volume":8000,"quantity":"8","unit":"kWh","unit_price":"1.289","tax_percent":"18","excl_minor":1031,"incl_minor":1217,"from_s":1799534430,"until_s":1799536230,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"2.00","tax_percent":"18","excl_minor":200,"incl_minor":236,"from_s":1799534430,"until_s":1799534430,"step_surplus":"0"}]','[{"name":"VAT","percent":"18","base_minor":1231,"amount_minor":222}]','{"name":"patio-01","address":null,"lat":null,"lon":null,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"PATIO","company":"Pátio Verde"}',NULL,1,11,'lucia',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b3',3,'bill','session','server1.patio-01.s1-13','server1.patio-01.r1-12','server1.patio-01',NULL,'nuno','05AA0002','server1.standard.v1',152,NULL,'BRL',1799538630000,1799542230000,1799544630453,10000,1489,1757,NULL,NULL,NULL,NULL,'[{"start_s":1799538630,"duration_s":3600,"state":"charging","energy_wh":10000,"power_w":null,"current_a":null,"is_skipped":null}]','[{"kind":"energy","volume":10000,"quantity":"10","unit":"kWh","unit_price":"1.289","tax_percent":"18","excl_minor":1289,"incl_minor":1521,"from_s":1799538630,"until_s":1799542230,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"2.00","tax_percent":"18","excl_minor":200,"incl_minor":236,"from_s":1799538630,"until_s":1799538630,"step_surplus":"0"}]','[{"name":"VAT","percent":"18","base_minor":1489,"amount_minor":268}]','{"name":"patio-01","address":null,"lat":null,"lon":null,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"PATIO","company":"Pátio Verde"}',NULL,1,18,'nuno',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b4',4,'credit','correction','server1.patio-01.s1-13','server1.patio-01.r1-12','server1.patio-01',NULL,'nuno','05AA0002','server1.standard.v1',152,NULL,'BRL',1799538630000,1799542230000,1799544630496,-10000,-1489,-1757,'server1.b3',NULL,'operator','Meter replaced','[{"start_s":1799538630,"duration_s":3600,"state":"charging","energy_wh":10000,"power_w":null,"current_a":null,"is_skipped":null}]','[{"kind":"energy","volume":10000,"quantity":"10","unit":"kWh","unit_price":"1.289","tax_percent":"18","excl_minor":-1289,"incl_minor":-1521,"from_s":1799538630,"until_s":1799542230,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"2.00","tax_percent":"18","excl_minor":-200,"incl_minor":-236,"from_s":1799538630,"until_s":1799538630,"step_surplus":"0"}]','[{"name":"VAT","percent":"18","base_minor":-1489,"amount_minor":-268}]','{"name":"patio-01","address":null,"lat":null,"lon":null,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"PATIO","company":"Pátio Verde"}',NULL,1,18,'nuno',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b5',5,'bill','correction','server1.patio-01.s1-13','server1.patio-01.r1-12','server1.patio-01',NULL,'nuno','05AA0002','server1.standard.v1',152,NULL,'BRL',1799538630000,1799542230000,1799544630496,9000,1360,1605,NULL,'server1.b3','operator','Meter replaced','[{"start_s":1799538630,"duration_s":3600,"state":"charging","energy_wh":9000,"power_w":null,"current_a":null,"is_skipped":null}]','[{"kind":"energy","volume":9000,"quantity":"9","unit":"kWh","unit_price":"1.289","tax_percent":"18","excl_minor":1160,"incl_minor":1369,"from_s":1799538630,"until_s":1799542230,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"2.00","tax_percent":"18","excl_minor":200,"incl_minor":236,"from_s":1799538630,"until_s":1799538630,"step_surplus":"0"}]','[{"name":"VAT","percent":"18","base_minor":1360,"amount_minor":245}]','{"name":"patio-01","address":null,"lat":null,"lon":null,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"PATIO","company":"Pátio Verde"}','{"energy_wh":9000,"assigned_wh":0,"driver_id":null,"refund_minor":0,"is_free":false}',1,18,'nuno',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b6',6,'bill','session','server1.garagem-01.s1-5','server1.garagem-01.r1-4','server1.garagem-01',NULL,'márcia','04A1B2C3',NULL,199,NULL,'BRL',1799541030000,1799544570000,1799544630788,9300,1851,1851,NULL,NULL,NULL,NULL,'[{"start_s":1799541030,"duration_s":3540,"state":"charging","energy_wh":9300,"power_w":null,"current_a":null,"is_skipped":null}]','[{"kind":"energy","volume":9300,"quantity":"9.3","unit":"kWh","unit_price":"1.99","tax_percent":null,"excl_minor":1851,"incl_minor":1851,"from_s":1799541030,"until_s":1799544570,"step_surplus":"0"}]','[]','{"name":"garagem-01","address":null,"lat":null,"lon":null,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"WB16","company":"Pátio Verde"}',NULL,0,7,'marcia',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b7',7,'bill','session','server1.garagem-02.s1-5','server1.garagem-02.r1-4','server1.garagem-02',NULL,'otávio','04D4E5F6',NULL,249,NULL,'BRL',1799542230000,1799544570000,1799544630813,6750,1681,1681,NULL,NULL,NULL,NULL,'[{"start_s":1799542230,"duration_s":2340,"state":"charging","energy_wh":6750,"power_w":null,"current_a":null,"is_skipped":null}]','[{"kind":"energy","volume":6750,"quantity":"6.75","unit":"kWh","unit_price":"2.49","tax_percent":null,"excl_minor":1681,"incl_minor":1681,"from_s":1799542230,"until_s":1799544570,"step_surplus":"0"}]','[]','{"name":"garagem-02","address":null,"lat":null,"lon":null,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"WB201","company":"Pátio Verde"}',NULL,0,7,'otavio',NULL,NULL);
CREATE TABLE bill_due (
	id VARCHAR NOT NULL, 
	due_ms BIGINT NOT NULL, 
	awaits_station BOOLEAN NOT NULL, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID;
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
 WITHOUT ROWID;
INSERT INTO "card" VALUES('04000000','rui','ACCEPTED',NULL,NULL,0,1799544630767,1,'[{"at_ms":1799544630771,"driver_id":"rui"}]',0);
INSERT INTO "card" VALUES('04A1B2C3','márcia','ACCEPTED',NULL,NULL,0,1799544630762,0,'[]',0);
INSERT INTO "card" VALUES('04D4E5F6','otávio','ACCEPTED',NULL,NULL,0,1799544630765,0,'[]',0);
INSERT INTO "card" VALUES('05AA0001','lúcia','ACCEPTED',NULL,NULL,0,1799544630390,0,'[]',0);
INSERT INTO "card" VALUES('05AA0002','nuno','ACCEPTED',NULL,NULL,0,1799544630393,0,'[]',0);
CREATE TABLE card_withdrawal (
	id VARCHAR NOT NULL, 
	number BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "card_withdrawal" VALUES('05AA0002',1);
INSERT INTO "card_withdrawal" VALUES('04000000',2);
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
	station_state VARCHAR, 
	tariff VARCHAR, 
	tariff_id VARCHAR, 
	own_price_minor INTEGER, 
	retired_ms BIGINT, 
	company VARCHAR, 
	site_id VARCHAR, 
	site_name VARCHAR, 
	site_time_zone VARCHAR, 
	is_restricted BOOLEAN, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID;
INSERT INTO "charging_point" VALUES('server1.centro-01','Praça da Matriz',-12.2664,-38.9663,'Rua A, 1',50000,'IEC_62196_T2_COMBO',NULL,189,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,'6dafaf998795b5c4',1799544630065,1799544630065,1,5,NULL,NULL,NULL,NULL,NULL,NULL,'Pátio Verde',NULL,NULL,NULL,NULL);
INSERT INTO "charging_point" VALUES('server1.garagem-01','garagem-01',NULL,NULL,NULL,22000,'IEC_62196_T2',NULL,199,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,NULL,1799544630749,1799544630788,1,7,NULL,NULL,NULL,NULL,NULL,NULL,'Pátio Verde',NULL,NULL,NULL,NULL);
INSERT INTO "charging_point" VALUES('server1.garagem-02','garagem-02',NULL,NULL,NULL,22000,'IEC_62196_T2',NULL,249,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,NULL,1799544630753,1799544630813,1,7,NULL,NULL,NULL,NULL,NULL,NULL,'Pátio Verde',NULL,NULL,NULL,NULL);
INSERT INTO "charging_point" VALUES('server1.norte-02','Rodoviária Norte',-12.24,-38.95,NULL,22000,'IEC_62196_T2',NULL,149,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,'c1a3134bbf8882ab',1799544630066,1799544630066,1,8,NULL,NULL,NULL,NULL,NULL,NULL,'Pátio Verde',NULL,NULL,NULL,NULL);
INSERT INTO "charging_point" VALUES('server1.patio-01','patio-01',NULL,NULL,NULL,22000,'IEC_62196_T2',NULL,152,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,NULL,1799544630351,1799544630452,1,18,NULL,NULL,'standard','server1.standard.v1',100,NULL,'Pátio Verde',NULL,NULL,NULL,NULL);
INSERT INTO "charging_point" VALUES('server1.patio-02','patio-02',NULL,NULL,NULL,22000,'IEC_62196_T2',NULL,152,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,NULL,1799544630372,1799544630372,1,3,NULL,NULL,'standard','server1.standard.v1',100,NULL,'Pátio Verde','server1.patio','Pátio',NULL,NULL);
INSERT INTO "charging_point" VALUES('server1.patio-03','patio-03',NULL,NULL,NULL,22000,'IEC_62196_T2',NULL,152,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,NULL,1799544630373,1799544630373,1,3,NULL,NULL,'standard','server1.standard.v1',100,NULL,'Pátio Verde','server1.patio','Pátio',NULL,NULL);
INSERT INTO "charging_point" VALUES('server1.patio-04','patio-04',NULL,NULL,NULL,22000,'IEC_62196_T2',NULL,152,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',1,NULL,NULL,1799544630499,1799544630499,1,3,NULL,NULL,'standard','server1.standard.v1',100,1799544630499,'Pátio Verde',NULL,NULL,NULL,NULL);
INSERT INTO "charging_point" VALUES('server1.vaga-01','vaga-01',-12.25,-38.96,NULL,11000,'IEC_62196_T2',NULL,90,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,NULL,1799544630094,1799544630143,1,7,NULL,NULL,NULL,NULL,NULL,NULL,'Pátio Verde','server1.vagas','Vagas','America/Bahia',NULL);
INSERT INTO "charging_point" VALUES('server1.vaga-02','vaga-02',-12.25,-38.96,NULL,11000,'IEC_62196_T2',NULL,90,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,NULL,1799544630094,1799544630116,1,3,NULL,NULL,NULL,NULL,NULL,NULL,'Pátio Verde','server1.vagas','Vagas','America/Bahia',NULL);
CREATE TABLE clock_mark (
	id VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	ahead_ms BIGINT, 
	leapt_to_ms BIGINT, 
	point_lags TEXT, 
	PRIMARY KEY (id)
);
INSERT INTO "clock_mark" VALUES('server1',1799544615383,NULL,NULL,NULL);
CREATE TABLE clock_step (
	id INTEGER NOT NULL, 
	by_ms BIGINT NOT NULL, 
	first_ms BIGINT NOT NULL, 
	last_ms BIGINT NOT NULL, 
	bill_number BIGINT NOT NULL, 
	wrong_since_ms BIGINT, 
	PRIMARY KEY (id)
);
CREATE TABLE company (
	id VARCHAR NOT NULL, 
	name VARCHAR, 
	file_name VARCHAR, 
	address VARCHAR, 
	tax_number VARCHAR, 
	party VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "company" VALUES('server1','Pátio Verde',NULL,NULL,NULL,'BR-PVE');
CREATE TABLE contact (
	id VARCHAR NOT NULL, 
	email VARCHAR NOT NULL, 
	language VARCHAR NOT NULL, 
	muted TEXT NOT NULL, 
	last_error VARCHAR, 
	created_ms BIGINT NOT NULL, 
	staff_number VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "contact" VALUES('bento','bento@example.com','pt','["full"]',NULL,1799544630104,'');
CREATE TABLE contract (
	id VARCHAR NOT NULL, 
	partner VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	secret VARCHAR NOT NULL, 
	created_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE driver_group (
	id VARCHAR NOT NULL, 
	name VARCHAR NOT NULL, 
	version INTEGER NOT NULL, 
	drivers TEXT, 
	created_ms BIGINT NOT NULL, 
	created_by VARCHAR, 
	file_digest VARCHAR, 
	points TEXT, 
	PRIMARY KEY (id)
);
INSERT INTO "driver_group" VALUES('server1.staff.v1','staff',1,'["lúcia"]',1799544630329,NULL,NULL,NULL);
CREATE TABLE driver_notice (
	id VARCHAR NOT NULL, 
	subject VARCHAR NOT NULL, 
	is_blocked BOOLEAN NOT NULL, 
	at_ms BIGINT NOT NULL, 
	nodes TEXT NOT NULL, 
	text VARCHAR NOT NULL, 
	driver_id VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "driver_notice" VALUES('driver:7f07e9c84ed243304d4d65b93caebd72','driver:7f07e9c84ed243304d4d65b93caebd72',1,1799544630504,'[]','{"subject":"driver:7f07e9c84ed243304d4d65b93caebd72","is_blocked":true,"at_ms":1799544630504}','nuno');
INSERT INTO "driver_notice" VALUES('card:e010e882d2ec09e2a974f2a83d2cbe19','card:e010e882d2ec09e2a974f2a83d2cbe19',1,1799544630771,'[]','{"subject":"card:e010e882d2ec09e2a974f2a83d2cbe19","is_blocked":true,"at_ms":1799544630771}',NULL);
CREATE TABLE erasure (
	id VARCHAR NOT NULL, 
	until_ms BIGINT NOT NULL, 
	card_digests TEXT NOT NULL, 
	secret VARCHAR, 
	name VARCHAR, 
	cards TEXT NOT NULL, 
	done_ms BIGINT, 
	PRIMARY KEY (id)
);
CREATE TABLE guest_card (
	id VARCHAR NOT NULL, 
	contract_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	vouched_ms BIGINT NOT NULL, 
	charge VARCHAR, 
	PRIMARY KEY (id)
);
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
INSERT INTO "idempotency_key" VALUES(1,'k-reserved','Reserve server1.centro-01 {"driver_id":"ana","start_ms":1799631025875,"end_ms":1799634625875}',201,'{"id":"server1.centro-01.r1-2","point_id":"server1.centro-01","driver_id":"ana","status":"RESERVED","start_ms":1799631025875,"end_ms":1799634625875,"released_ms":null,"trip_id":null,"price_per_kwh_minor":189,"currency":"BRL","open_ended":false,"reason":null,"created_ms":1799544625896,"tariff_id":null,"time_zone":null,"version":2,"witness":[1,2],"no_show_ms":1799631925875,"cancel_until_ms":1799631925875,"point_status":null}','/v1/reservations/server1.centro-01.r1-2',1,2,1799544625896);
INSERT INTO "idempotency_key" VALUES(2,'k-far','Reserve server1.norte-02 {"driver_id":"bia","start_ms":1799638225875,"end_ms":1799641825875}',201,'{"id":"server1.norte-02.r1-2","point_id":"server1.norte-02","driver_id":"bia","status":"RESERVED","start_ms":1799638225875,"end_ms":1799641825875,"released_ms":null,"trip_id":null,"price_per_kwh_minor":149,"currency":"BRL","open_ended":false,"reason":null,"created_ms":1799544625902,"tariff_id":null,"time_zone":null,"version":2,"witness":[1,2],"no_show_ms":1799639125875,"cancel_until_ms":1799639125875,"point_status":null}','/v1/reservations/server1.norte-02.r1-2',1,2,1799544625902);
INSERT INTO "idempotency_key" VALUES(3,'k-cancel','Cancel server1.norte-02 {"reservation_id":"server1.norte-02.r1-2","driver_id":"bia"}',200,'{"id":"server1.norte-02.r1-2","point_id":"server1.norte-02","driver_id":"bia","status":"CANCELED","start_ms":1799638225875,"end_ms":1799641825875,"released_ms":1799544625913,"trip_id":null,"price_per_kwh_minor":149,"currency":"BRL","open_ended":false,"reason":"driver","created_ms":1799544625902,"tariff_id":null,"time_zone":null,"version":3,"witness":[1,3],"no_show_ms":null,"cancel_until_ms":null,"point_status":null}',NULL,1,3,1799544625913);
INSERT INTO "idempotency_key" VALUES(4,'k-start','PlugIn server1.norte-02 {"driver_id":"caio","end_ms":null,"max_energy_wh":null}',201,'{"id":"server1.norte-02.s1-5","point_id":"server1.norte-02","reservation_id":"server1.norte-02.r1-4","driver_id":"caio","status":"ACTIVE","started_ms":1799544625920,"ended_ms":null,"energy_wh":0,"implausible_wh":null,"cost_minor":0,"price_per_kwh_minor":149,"currency":"BRL","max_power_w":22000,"max_energy_wh":null,"metered_ms":null,"reason":null,"station_id":null,"transaction_id":null,"id_tag":null,"stop_reason":null,"meter_start_wh":null,"meter_stop_wh":null,"tariff_id":null,"time_zone":null,"idle_since_ms":null,"idle_fee_from_ms":null,"stop_pending":false,"witness":[1,5]}','/v1/sessions/server1.norte-02.s1-5',1,5,1799544625920);
INSERT INTO "idempotency_key" VALUES(5,'k-meter','Meter server1.norte-02 {"session_id":"server1.norte-02.s1-5","energy_wh":10,"driver_id":null}',200,'{"id":"server1.norte-02.s1-5","point_id":"server1.norte-02","reservation_id":"server1.norte-02.r1-4","driver_id":"caio","status":"ACTIVE","started_ms":1799544625920,"ended_ms":null,"energy_wh":10,"implausible_wh":null,"cost_minor":1,"price_per_kwh_minor":149,"currency":"BRL","max_power_w":22000,"max_energy_wh":null,"metered_ms":1799544629927,"reason":null,"station_id":null,"transaction_id":null,"id_tag":null,"stop_reason":null,"meter_start_wh":null,"meter_stop_wh":null,"tariff_id":null,"time_zone":null,"idle_since_ms":null,"idle_fee_from_ms":null,"stop_pending":false,"witness":[1,6]}',NULL,1,6,1799544629927);
INSERT INTO "idempotency_key" VALUES(6,'k-stop','Stop server1.norte-02 {"session_id":"server1.norte-02.s1-5","energy_wh":15,"driver_id":null}',200,'{"id":"server1.norte-02.s1-5","point_id":"server1.norte-02","reservation_id":"server1.norte-02.r1-4","driver_id":"caio","status":"COMPLETED","started_ms":1799544625920,"ended_ms":1799544629938,"energy_wh":15,"implausible_wh":null,"cost_minor":2,"price_per_kwh_minor":149,"currency":"BRL","max_power_w":22000,"max_energy_wh":null,"metered_ms":1799544629938,"reason":"driver","station_id":null,"transaction_id":null,"id_tag":null,"stop_reason":null,"meter_start_wh":null,"meter_stop_wh":null,"tariff_id":null,"time_zone":null,"idle_since_ms":null,"idle_fee_from_ms":null,"stop_pending":false,"witness":[1,7]}',NULL,1,7,1799544629938);
INSERT INTO "idempotency_key" VALUES(7,'server1.trip.t1-1/0.0','PrepareStop server1.centro-01 {"trip_id":"server1.trip.t1-1","stop":0,"driver_id":"davi","start_ms":1799652625875,"end_ms":1799656225875,"points":["server2.centro-01"]}',201,'{"id":"server1.centro-01.r1-3","point_id":"server1.centro-01","driver_id":"davi","status":"PENDING","start_ms":1799652625875,"end_ms":1799656225875,"released_ms":null,"trip_id":"server1.trip.t1-1","price_per_kwh_minor":189,"currency":"BRL","open_ended":false,"reason":null,"created_ms":1799544629946,"tariff_id":null,"time_zone":null,"version":3,"witness":[1,3],"no_show_ms":null,"cancel_until_ms":null,"point_status":null}','/v1/reservations/server1.centro-01.r1-3',1,3,1799544629946);
INSERT INTO "idempotency_key" VALUES(8,'k-trip','PlanTrip server1 9c655195af0fd1b596047d08b22984d352e304a8011756e19f60d6f36f199c4e',201,'{"id":"server1.trip.t1-1","status":"CONFIRMED","driver_id":"davi","coordinator":"server1","stops":[{"id":"server1.centro-01.r1-3","point_id":"server1.centro-01","driver_id":"davi","status":"RESERVED","start_ms":1799652625875,"end_ms":1799656225875,"trip_id":"server1.trip.t1-1","price_per_kwh_minor":189,"currency":"BRL","created_ms":1799544629946,"witness":[1,3]},{"id":"server2.centro-01.r1-2","point_id":"server2.centro-01","driver_id":"davi","status":"RESERVED","start_ms":1799663425875,"end_ms":1799667025875,"trip_id":"server1.trip.t1-1","price_per_kwh_minor":189,"currency":"BRL","created_ms":1799544629949,"witness":[1,2]}],"reason":null,"failed_stop":null,"created_ms":1799544629945,"decided_ms":1799544629952,"version":2}','/v1/trips/server1.trip.t1-1',NULL,NULL,1799544629953);
INSERT INTO "idempotency_key" VALUES(9,'k-refused','Reserve server1.centro-01 {"driver_id":"eva","start_ms":1799631025875,"end_ms":1799634625875}',409,'{"type":"urn:recarga:problem:window-taken","title":"The window is taken","status":409,"detail":"the point is reserved from 2027-01-11T01:30:25.875Z to 2027-01-11T02:30:25.875Z, or until 2027-01-11T01:45:25.875Z if that driver doesn''t come; free from 2027-01-11T02:30:25.875Z","outcome":"none","taken_start_ms":1799631025875,"taken_end_ms":1799634625875,"next_free_start_ms":1799634625875,"next_free_end_ms":1799638225875,"open_ended":false,"no_show_ms":1799631925875,"witness":[1,4]}',NULL,1,4,1799544629958);
INSERT INTO "idempotency_key" VALUES(10,'2bdba3eec5024c01b63f8cd708ab9a7e','CreatePoint server1.vaga-01 {"spec":{"name":"vaga-01","location":{"lat":-12.25,"lon":-38.96,"address":null},"max_power_w":11000,"connector":"IEC_62196_T2","price_per_kwh_minor":90,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null}}',201,'{"id":"server1.vaga-01","node":"server1","name":"vaga-01","location":{"lat":-12.25,"lon":-38.96,"address":null},"time_zone":null,"max_power_w":11000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":90,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":null,"tariff_id":null,"retired_ms":null,"company":"Pátio Verde","status":"AVAILABLE","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630074,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630074,"witness":[1,1],"as_of_ms":1799544630074,"stale":false}','/v1/points/server1.vaga-01',1,1,1799544630074);
INSERT INTO "idempotency_key" VALUES(11,'ecf9d7c2062d44929cf12a3060dd3e6b','CreatePoint server1.vaga-02 {"spec":{"name":"vaga-02","location":{"lat":-12.25,"lon":-38.96,"address":null},"max_power_w":11000,"connector":"IEC_62196_T2","price_per_kwh_minor":90,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null}}',201,'{"id":"server1.vaga-02","node":"server1","name":"vaga-02","location":{"lat":-12.25,"lon":-38.96,"address":null},"time_zone":null,"max_power_w":11000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":90,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":null,"tariff_id":null,"retired_ms":null,"company":"Pátio Verde","status":"AVAILABLE","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630077,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630077,"witness":[1,1],"as_of_ms":1799544630077,"stale":false}','/v1/points/server1.vaga-02',1,1,1799544630077);
INSERT INTO "idempotency_key" VALUES(12,'512412865fb14e00a209d9dacccf8c91','ReserveAny server1.vagas {"driver_id":"alda","site_id":"server1.vagas","point_id":null,"start_ms":1806454800000,"end_ms":1806462000000,"duration_s":null,"connector":null,"wait":true,"wait_until_ms":null}',201,'{"id":"server1.vaga-01.r1-3","point_id":"server1.vaga-01","driver_id":"alda","status":"RESERVED","start_ms":1806454800000,"end_ms":1806462000000,"released_ms":null,"trip_id":null,"price_per_kwh_minor":90,"currency":"BRL","open_ended":false,"reason":null,"created_ms":1799544630113,"tariff_id":null,"time_zone":null,"is_any_point":true,"version":3,"witness":[1,3],"no_show_ms":1806455700000,"cancel_until_ms":1806455700000,"point_status":null}','/v1/reservations/server1.vaga-01.r1-3',1,3,1799544630113);
INSERT INTO "idempotency_key" VALUES(13,'d7628076c9e74afbb517b08878961303','ReserveAny server1.vagas {"driver_id":"caio","site_id":"server1.vagas","point_id":null,"start_ms":1806454800000,"end_ms":1806462000000,"duration_s":null,"connector":null,"wait":true,"wait_until_ms":null}',201,'{"id":"server1.vaga-02.r1-3","point_id":"server1.vaga-02","driver_id":"caio","status":"RESERVED","start_ms":1806454800000,"end_ms":1806462000000,"released_ms":null,"trip_id":null,"price_per_kwh_minor":90,"currency":"BRL","open_ended":false,"reason":null,"created_ms":1799544630116,"tariff_id":null,"time_zone":null,"is_any_point":true,"version":3,"witness":[1,3],"no_show_ms":1806455700000,"cancel_until_ms":1806455700000,"point_status":null}','/v1/reservations/server1.vaga-02.r1-3',1,3,1799544630116);
INSERT INTO "idempotency_key" VALUES(14,'b1e4b5499d4447e688e9271d37c174bc','ReserveAny server1.vagas {"driver_id":"bento","site_id":"server1.vagas","point_id":null,"start_ms":1806454800000,"end_ms":1806462000000,"duration_s":null,"connector":null,"wait":true,"wait_until_ms":null}',202,'{"id":"server1.waiting.w1-1","driver_id":"bento","site_id":"server1.vagas","point_id":null,"connector":null,"start_ms":1806454800000,"end_ms":1806462000000,"duration_s":null,"departure_ms":null,"wanted_wh":null,"wait_until_ms":1806458400000,"status":"WAITING","reason":null,"reservation_id":null,"created_ms":1799544630119,"ended_ms":null,"replaces":null,"position":1,"version":1}','/v1/waiting/server1.waiting.w1-1',NULL,NULL,1799544630119);
INSERT INTO "idempotency_key" VALUES(15,'73fa913018f14c4682ad39291f318d29','ReserveAny server1.vagas {"driver_id":"dora","site_id":"server1.vagas","point_id":null,"start_ms":1806454800000,"end_ms":1806462000000,"duration_s":null,"connector":null,"wait":true,"wait_until_ms":null}',202,'{"id":"server1.waiting.w1-2","driver_id":"dora","site_id":"server1.vagas","point_id":null,"connector":null,"start_ms":1806454800000,"end_ms":1806462000000,"duration_s":null,"departure_ms":null,"wanted_wh":null,"wait_until_ms":1806458400000,"status":"WAITING","reason":null,"reservation_id":null,"created_ms":1799544630121,"ended_ms":null,"replaces":null,"position":2,"version":1}','/v1/waiting/server1.waiting.w1-2',NULL,NULL,1799544630122);
INSERT INTO "idempotency_key" VALUES(16,'97a9c221111640c78eec3d868db7c274','Cancel server1.vaga-01 {"reservation_id":"server1.vaga-01.r1-3","driver_id":"alda"}',200,'{"id":"server1.vaga-01.r1-3","point_id":"server1.vaga-01","driver_id":"alda","status":"CANCELED","start_ms":1806454800000,"end_ms":1806462000000,"released_ms":1799544630124,"trip_id":null,"price_per_kwh_minor":90,"currency":"BRL","open_ended":false,"reason":"driver","created_ms":1799544630113,"tariff_id":null,"time_zone":null,"is_any_point":true,"version":4,"witness":[1,4],"no_show_ms":null,"cancel_until_ms":null,"point_status":null}',NULL,1,4,1799544630124);
INSERT INTO "idempotency_key" VALUES(17,'day 0
af77eccd70eb45f9ab68fa0ff4242ec0','ReserveWeekly server1.vagas {"driver_id":"elis","site_id":"server1.vagas","point_id":null,"days":["tue"],"start":"08:00","end":"12:00","first_day":"2027-02-19","last_day":"2027-03-04","connector":null,"wait":false}',201,'{"id":"server1.vaga-01.r1-6","point_id":"server1.vaga-01","driver_id":"elis","status":"RESERVED","start_ms":1803380400000,"end_ms":1803394800000,"released_ms":null,"trip_id":null,"price_per_kwh_minor":90,"currency":"BRL","open_ended":false,"reason":null,"created_ms":1799544630141,"tariff_id":null,"time_zone":null,"is_any_point":true,"version":6,"witness":[1,6],"no_show_ms":1803381300000,"cancel_until_ms":1803381300000,"point_status":null}','/v1/reservations/server1.vaga-01.r1-6',1,6,1799544630141);
INSERT INTO "idempotency_key" VALUES(18,'day 1
af77eccd70eb45f9ab68fa0ff4242ec0','ReserveWeekly server1.vagas {"driver_id":"elis","site_id":"server1.vagas","point_id":null,"days":["tue"],"start":"08:00","end":"12:00","first_day":"2027-02-19","last_day":"2027-03-04","connector":null,"wait":false}',201,'{"id":"server1.vaga-01.r1-7","point_id":"server1.vaga-01","driver_id":"elis","status":"RESERVED","start_ms":1803985200000,"end_ms":1803999600000,"released_ms":null,"trip_id":null,"price_per_kwh_minor":90,"currency":"BRL","open_ended":false,"reason":null,"created_ms":1799544630143,"tariff_id":null,"time_zone":null,"is_any_point":true,"version":7,"witness":[1,7],"no_show_ms":1803986100000,"cancel_until_ms":1803986100000,"point_status":null}','/v1/reservations/server1.vaga-01.r1-7',1,7,1799544630143);
INSERT INTO "idempotency_key" VALUES(19,'1c4a88abc93f4aa9bbf2c60a2536d9b3','CreatePoint server1.patio-01 {"spec":{"name":"patio-01","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":100,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null}}',201,'{"id":"server1.patio-01","node":"server1","name":"patio-01","location":{"lat":null,"lon":null,"address":null},"time_zone":null,"max_power_w":22000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":100,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":null,"tariff_id":null,"retired_ms":null,"company":"Pátio Verde","status":"AVAILABLE","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630346,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630346,"witness":[1,1],"as_of_ms":1799544630346,"stale":false}','/v1/points/server1.patio-01',1,1,1799544630346);
INSERT INTO "idempotency_key" VALUES(20,'6b06a758cb4743c6accbc8952758f965','ChangePoint server1.patio-01 {"name":null,"price_per_kwh_minor":null,"terms":[],"maintenance":null,"spec":null,"tariff":"standard"}',200,'{"id":"server1.patio-01","node":"server1","name":"patio-01","location":{"lat":null,"lon":null,"address":null},"time_zone":null,"max_power_w":22000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":"standard","tariff_id":"server1.standard.v1","retired_ms":null,"company":"Pátio Verde","status":"AVAILABLE","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630351,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630351,"witness":[1,2],"as_of_ms":1799544630351,"stale":false}',NULL,1,2,1799544630351);
INSERT INTO "idempotency_key" VALUES(21,'90e9f96390b84576b90499d8a0f6319b','CreatePoint server1.patio-02 {"spec":{"name":"patio-02","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":100,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null}}',201,'{"id":"server1.patio-02","node":"server1","name":"patio-02","location":{"lat":null,"lon":null,"address":null},"time_zone":null,"max_power_w":22000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":100,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":null,"tariff_id":null,"retired_ms":null,"company":"Pátio Verde","status":"AVAILABLE","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630354,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630354,"witness":[1,1],"as_of_ms":1799544630354,"stale":false}','/v1/points/server1.patio-02',1,1,1799544630354);
INSERT INTO "idempotency_key" VALUES(22,'d2228fa852084e789f6487776774bbca','ChangePoint server1.patio-02 {"name":null,"price_per_kwh_minor":null,"terms":[],"maintenance":null,"spec":null,"tariff":"standard"}',200,'{"id":"server1.patio-02","node":"server1","name":"patio-02","location":{"lat":null,"lon":null,"address":null},"time_zone":null,"max_power_w":22000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":"standard","tariff_id":"server1.standard.v1","retired_ms":null,"company":"Pátio Verde","status":"AVAILABLE","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630357,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630357,"witness":[1,2],"as_of_ms":1799544630357,"stale":false}',NULL,1,2,1799544630357);
INSERT INTO "idempotency_key" VALUES(23,'74b58bc758af42d08a02ebb57f14b422','CreatePoint server1.patio-03 {"spec":{"name":"patio-03","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":100,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null}}',201,'{"id":"server1.patio-03","node":"server1","name":"patio-03","location":{"lat":null,"lon":null,"address":null},"time_zone":null,"max_power_w":22000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":100,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":null,"tariff_id":null,"retired_ms":null,"company":"Pátio Verde","status":"AVAILABLE","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630360,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630360,"witness":[1,1],"as_of_ms":1799544630360,"stale":false}','/v1/points/server1.patio-03',1,1,1799544630360);
INSERT INTO "idempotency_key" VALUES(24,'a98f44408a1b49cfaa2a8e68f6b31e36','ChangePoint server1.patio-03 {"name":null,"price_per_kwh_minor":null,"terms":[],"maintenance":null,"spec":null,"tariff":"standard"}',200,'{"id":"server1.patio-03","node":"server1","name":"patio-03","location":{"lat":null,"lon":null,"address":null},"time_zone":null,"max_power_w":22000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":"standard","tariff_id":"server1.standard.v1","retired_ms":null,"company":"Pátio Verde","status":"AVAILABLE","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630363,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630363,"witness":[1,2],"as_of_ms":1799544630363,"stale":false}',NULL,1,2,1799544630363);
INSERT INTO "idempotency_key" VALUES(25,'1523803f25804679bd2c1a931517f435','CreatePoint server1.patio-04 {"spec":{"name":"patio-04","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":100,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null}}',201,'{"id":"server1.patio-04","node":"server1","name":"patio-04","location":{"lat":null,"lon":null,"address":null},"time_zone":null,"max_power_w":22000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":100,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":null,"tariff_id":null,"retired_ms":null,"company":"Pátio Verde","status":"AVAILABLE","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630366,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630366,"witness":[1,1],"as_of_ms":1799544630366,"stale":false}','/v1/points/server1.patio-04',1,1,1799544630366);
INSERT INTO "idempotency_key" VALUES(26,'03f9e941f1c343cbaf176c3811d8e962','ChangePoint server1.patio-04 {"name":null,"price_per_kwh_minor":null,"terms":[],"maintenance":null,"spec":null,"tariff":"standard"}',200,'{"id":"server1.patio-04","node":"server1","name":"patio-04","location":{"lat":null,"lon":null,"address":null},"time_zone":null,"max_power_w":22000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":"standard","tariff_id":"server1.standard.v1","retired_ms":null,"company":"Pátio Verde","status":"AVAILABLE","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630368,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630368,"witness":[1,2],"as_of_ms":1799544630368,"stale":false}',NULL,1,2,1799544630368);
INSERT INTO "idempotency_key" VALUES(27,'server1.patio-01.s1-6/clock.1799532630000.1800000.0','NoteClock server1.patio-01 {"event":{"session_id":"server1.patio-01.s1-6","lag_ms":10200419,"is_lag_steady":false,"moved_ms":1800000,"until_ms":1799532630000,"skipped_ms":0,"is_confirmed":false}}',200,'{"id":"server1.patio-01","node":"server1","name":"patio-01","location":{"lat":null,"lon":null,"address":null},"time_zone":null,"max_power_w":22000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":"standard","tariff_id":"server1.standard.v1","retired_ms":null,"company":"Pátio Verde","status":"CHARGING","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799551830417,"end_ms":null},"taken":{"until_ms":1799551830417,"open_ended":true,"no_show_ms":null},"session_id":"server1.patio-01.s1-6","updated_ms":1799544630423,"witness":[1,8],"as_of_ms":1799544630423,"stale":false}',NULL,1,8,1799544630423);
INSERT INTO "idempotency_key" VALUES(28,'5e7d23e0a77a446ab22ca4bf58b63b8b','ChangePoint server1.patio-04 {"name":null,"price_per_kwh_minor":null,"terms":[],"maintenance":null,"spec":null,"retired":true}',200,'{"id":"server1.patio-04","node":"server1","name":"patio-04","location":{"lat":null,"lon":null,"address":null},"time_zone":null,"max_power_w":22000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":"standard","tariff_id":"server1.standard.v1","retired_ms":1799544630499,"company":"Pátio Verde","status":"INOPERATIVE","maintenance":true,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630499,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630499,"witness":[1,3],"as_of_ms":1799544630499,"stale":false,"affected_reservations":[]}',NULL,1,3,1799544630499);
INSERT INTO "idempotency_key" VALUES(29,'f95ab53d6b0d4a268a59dc3272fb131a','CreatePoint server1.garagem-01 {"spec":{"name":"garagem-01","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":199,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null}}',201,'{"id":"server1.garagem-01","node":"server1","name":"garagem-01","location":{"lat":null,"lon":null,"address":null},"time_zone":null,"max_power_w":22000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":199,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":null,"tariff_id":null,"retired_ms":null,"company":"Pátio Verde","status":"AVAILABLE","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630749,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630749,"witness":[1,1],"as_of_ms":1799544630749,"stale":false}','/v1/points/server1.garagem-01',1,1,1799544630749);
INSERT INTO "idempotency_key" VALUES(30,'8420454e7938401d811ddccc3297ceb8','CreatePoint server1.garagem-02 {"spec":{"name":"garagem-02","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":249,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null}}',201,'{"id":"server1.garagem-02","node":"server1","name":"garagem-02","location":{"lat":null,"lon":null,"address":null},"time_zone":null,"max_power_w":22000,"connector":"IEC_62196_T2","connector_label":null,"price_per_kwh_minor":249,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"tariff":null,"tariff_id":null,"retired_ms":null,"company":"Pátio Verde","status":"AVAILABLE","maintenance":false,"fault":null,"station_state":null,"next_free":{"start_ms":1799544630753,"end_ms":null},"taken":null,"session_id":null,"updated_ms":1799544630753,"witness":[1,1],"as_of_ms":1799544630753,"stale":false}','/v1/points/server1.garagem-02',1,1,1799544630753);
CREATE TABLE invitation (
	id VARCHAR NOT NULL, 
	role VARCHAR NOT NULL, 
	holder VARCHAR NOT NULL, 
	grants VARCHAR, 
	created_ms BIGINT NOT NULL, 
	created_by VARCHAR, 
	use_by_ms BIGINT NOT NULL, 
	expires_ms BIGINT NOT NULL, 
	used_ms BIGINT, 
	device VARCHAR, 
	attempt VARCHAR, 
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
INSERT INTO "journal" VALUES(1,'server1',1,'server1.centro-01',1,'point.created',1799544615375,'{"spec":{"name":"Praça da Matriz","location":{"lat":-12.2664,"lon":-38.9663,"address":"Rua A, 1"},"max_power_w":50000,"connector":"IEC_62196_T2_COMBO","price_per_kwh_minor":189,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":"6dafaf998795b5c4","time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":null,"site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(2,'server1',1,'server1.norte-02',1,'point.created',1799544615376,'{"spec":{"name":"Rodoviária Norte","location":{"lat":-12.24,"lon":-38.95,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":149,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":"c1a3134bbf8882ab","time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":null,"site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(3,'server1',1,'server1.centro-01',2,'reservation.reserved',1799544625896,'{"reservation_id":"server1.centro-01.r1-2","driver_id":"ana","start_ms":1799631025875,"end_ms":1799634625875,"price_per_kwh_minor":189,"currency":"BRL","created_ms":1799544625896,"open_ended":false,"departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"entry_id":null,"is_any_point":null,"asked_connector":null,"replaces":null,"by_operator":null,"is_for_now":null}');
INSERT INTO "journal" VALUES(4,'server1',1,'server1.norte-02',2,'reservation.reserved',1799544625902,'{"reservation_id":"server1.norte-02.r1-2","driver_id":"bia","start_ms":1799638225875,"end_ms":1799641825875,"price_per_kwh_minor":149,"currency":"BRL","created_ms":1799544625902,"open_ended":false,"departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"entry_id":null,"is_any_point":null,"asked_connector":null,"replaces":null,"by_operator":null,"is_for_now":null}');
INSERT INTO "journal" VALUES(5,'server1',1,'server1.norte-02',3,'reservation.released',1799544625913,'{"reservation_id":"server1.norte-02.r1-2","status":"CANCELED","released_ms":1799544625913,"reason":"driver","to_site_id":null,"to_point_id":null}');
INSERT INTO "journal" VALUES(6,'server1',1,'server1.norte-02',4,'reservation.reserved',1799544625920,'{"reservation_id":"server1.norte-02.r1-4","driver_id":"caio","start_ms":1799544625920,"end_ms":1799551825920,"price_per_kwh_minor":149,"currency":"BRL","created_ms":1799544625920,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"entry_id":null,"is_any_point":null,"asked_connector":null,"replaces":null,"by_operator":null,"is_for_now":null}');
INSERT INTO "journal" VALUES(7,'server1',1,'server1.norte-02',5,'session.started',1799544625920,'{"session_id":"server1.norte-02.s1-5","reservation_id":"server1.norte-02.r1-4","driver_id":"caio","start_ms":1799544625920,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":149,"currency":"BRL","station_id":null,"transaction_id":null,"id_tag":null,"meter_start_wh":null,"began_ms":null,"start_key":null,"departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"awaits_car":false,"watched_ms":null}');
INSERT INTO "journal" VALUES(8,'server1',1,'server1.norte-02',6,'session.metered',1799544629927,'{"session_id":"server1.norte-02.s1-5","energy_wh":10,"metered_ms":1799544629927,"cost_minor":1,"implausible_wh":null,"meter_stop_wh":null,"meter_peak_wh":null,"curve":[],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":null}');
INSERT INTO "journal" VALUES(9,'server1',1,'server1.norte-02',7,'session.stopped',1799544629938,'{"session_id":"server1.norte-02.s1-5","reservation_id":"server1.norte-02.r1-4","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1799544629938,"energy_wh":15,"cost_minor":2,"reason":"driver","implausible_wh":null,"metered_ms":1799544629938,"meter_stop_wh":null,"meter_peak_wh":null,"stop_reason":null,"stopped_ms":null,"curve":[],"tariff_id":null,"by_operator":null}');
INSERT INTO "journal" VALUES(10,'server1',1,'server1.centro-01',3,'reservation.prepared',1799544629946,'{"reservation_id":"server1.centro-01.r1-3","driver_id":"davi","start_ms":1799652625875,"end_ms":1799656225875,"price_per_kwh_minor":189,"currency":"BRL","created_ms":1799544629946,"trip_id":"server1.trip.t1-1","trip_stop":0,"trip_points":["server2.centro-01"],"tariff_id":null,"time_zone":null,"by_operator":null}');
INSERT INTO "journal" VALUES(11,'server1',1,'server1.trip.t1-1',1,'trip.begun',1799544629952,'{"driver_id":"davi","fingerprint":"PlanTrip server1 9c655195af0fd1b596047d08b22984d352e304a8011756e19f60d6f36f199c4e","stops":[{"start_ms":1799652625875,"end_ms":1799656225875,"points":["server1.centro-01"]},{"start_ms":1799663425875,"end_ms":1799667025875,"points":["server2.centro-01"]}],"created_ms":1799544629945,"by_operator":false}');
INSERT INTO "journal" VALUES(12,'server1',1,'server1.trip.t1-1',2,'trip.confirmed',1799544629952,'{"stops":[{"reservation_id":"server1.centro-01.r1-3","point_id":"server1.centro-01","start_ms":1799652625875,"end_ms":1799656225875,"price_per_kwh_minor":189,"currency":"BRL","created_ms":1799544629946,"witness":[1,3]},{"reservation_id":"server2.centro-01.r1-2","point_id":"server2.centro-01","start_ms":1799663425875,"end_ms":1799667025875,"price_per_kwh_minor":189,"currency":"BRL","created_ms":1799544629949,"witness":[1,2]}]}');
INSERT INTO "journal" VALUES(13,'server1',1,'server1.centro-01',4,'reservation.confirmed',1799544629955,'{"reservation_id":"server1.centro-01.r1-3"}');
INSERT INTO "journal" VALUES(14,'server1',1,'server1.trip.t1-1',3,'trip.settled',1799544629961,'{}');
INSERT INTO "journal" VALUES(15,'server1',1,'server1.centro-01',5,'point.changed',1799544630065,'{"spec":{"name":"Praça da Matriz","location":{"lat":-12.2664,"lon":-38.9663,"address":"Rua A, 1"},"max_power_w":50000,"connector":"IEC_62196_T2_COMBO","price_per_kwh_minor":189,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":"6dafaf998795b5c4","time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(16,'server1',1,'server1.norte-02',8,'point.changed',1799544630066,'{"spec":{"name":"Rodoviária Norte","location":{"lat":-12.24,"lon":-38.95,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":149,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":"c1a3134bbf8882ab","time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(17,'server1',1,'server1.vaga-01',1,'point.created',1799544630074,'{"spec":{"name":"vaga-01","location":{"lat":-12.25,"lon":-38.96,"address":null},"max_power_w":11000,"connector":"IEC_62196_T2","price_per_kwh_minor":90,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(18,'server1',1,'server1.vaga-02',1,'point.created',1799544630077,'{"spec":{"name":"vaga-02","location":{"lat":-12.25,"lon":-38.96,"address":null},"max_power_w":11000,"connector":"IEC_62196_T2","price_per_kwh_minor":90,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(19,'server1',1,'server1.vaga-01',2,'point.changed',1799544630094,'{"spec":{"name":"vaga-01","location":{"lat":-12.25,"lon":-38.96,"address":null},"max_power_w":11000,"connector":"IEC_62196_T2","price_per_kwh_minor":90,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Pátio Verde","site_id":"server1.vagas","site_name":"Vagas","site_time_zone":"America/Bahia","is_restricted":null},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(20,'server1',1,'server1.vaga-02',2,'point.changed',1799544630094,'{"spec":{"name":"vaga-02","location":{"lat":-12.25,"lon":-38.96,"address":null},"max_power_w":11000,"connector":"IEC_62196_T2","price_per_kwh_minor":90,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Pátio Verde","site_id":"server1.vagas","site_name":"Vagas","site_time_zone":"America/Bahia","is_restricted":null},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(21,'server1',1,'server1.vaga-01',3,'reservation.reserved',1799544630113,'{"reservation_id":"server1.vaga-01.r1-3","driver_id":"alda","start_ms":1806454800000,"end_ms":1806462000000,"price_per_kwh_minor":90,"currency":"BRL","created_ms":1799544630113,"open_ended":false,"departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"entry_id":null,"is_any_point":true,"asked_connector":null,"replaces":null,"by_operator":null,"is_for_now":null}');
INSERT INTO "journal" VALUES(22,'server1',1,'server1.vaga-02',3,'reservation.reserved',1799544630116,'{"reservation_id":"server1.vaga-02.r1-3","driver_id":"caio","start_ms":1806454800000,"end_ms":1806462000000,"price_per_kwh_minor":90,"currency":"BRL","created_ms":1799544630116,"open_ended":false,"departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"entry_id":null,"is_any_point":true,"asked_connector":null,"replaces":null,"by_operator":null,"is_for_now":null}');
INSERT INTO "journal" VALUES(23,'server1',1,'server1.vaga-01',4,'reservation.released',1799544630124,'{"reservation_id":"server1.vaga-01.r1-3","status":"CANCELED","released_ms":1799544630124,"reason":"driver","to_site_id":null,"to_point_id":null}');
INSERT INTO "journal" VALUES(24,'server1',1,'server1.vaga-01',5,'reservation.reserved',1799544630124,'{"reservation_id":"server1.vaga-01.r1-5","driver_id":"bento","start_ms":1806454800000,"end_ms":1806462000000,"price_per_kwh_minor":90,"currency":"BRL","created_ms":1799544630124,"open_ended":false,"departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"entry_id":"server1.waiting.w1-1","is_any_point":true,"asked_connector":null,"replaces":null,"by_operator":null,"is_for_now":null}');
INSERT INTO "journal" VALUES(25,'server1',1,'server1.vaga-01',6,'reservation.reserved',1799544630141,'{"reservation_id":"server1.vaga-01.r1-6","driver_id":"elis","start_ms":1803380400000,"end_ms":1803394800000,"price_per_kwh_minor":90,"currency":"BRL","created_ms":1799544630141,"open_ended":false,"departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"entry_id":null,"is_any_point":true,"asked_connector":null,"replaces":null,"by_operator":null,"is_for_now":null}');
INSERT INTO "journal" VALUES(26,'server1',1,'server1.vaga-01',7,'reservation.reserved',1799544630143,'{"reservation_id":"server1.vaga-01.r1-7","driver_id":"elis","start_ms":1803985200000,"end_ms":1803999600000,"price_per_kwh_minor":90,"currency":"BRL","created_ms":1799544630143,"open_ended":false,"departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"entry_id":null,"is_any_point":true,"asked_connector":null,"replaces":null,"by_operator":null,"is_for_now":null}');
INSERT INTO "journal" VALUES(27,'server1',1,'server1.patio-01',1,'point.created',1799544630346,'{"spec":{"name":"patio-01","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":100,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(28,'server1',1,'server1.patio-01',2,'point.changed',1799544630351,'{"spec":{"name":"patio-01","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":"standard","tariff_id":"server1.standard.v1","own_price_minor":100,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(29,'server1',1,'server1.patio-02',1,'point.created',1799544630354,'{"spec":{"name":"patio-02","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":100,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(30,'server1',1,'server1.patio-02',2,'point.changed',1799544630357,'{"spec":{"name":"patio-02","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":"standard","tariff_id":"server1.standard.v1","own_price_minor":100,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(31,'server1',1,'server1.patio-03',1,'point.created',1799544630360,'{"spec":{"name":"patio-03","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":100,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(32,'server1',1,'server1.patio-03',2,'point.changed',1799544630363,'{"spec":{"name":"patio-03","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":"standard","tariff_id":"server1.standard.v1","own_price_minor":100,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(33,'server1',1,'server1.patio-04',1,'point.created',1799544630366,'{"spec":{"name":"patio-04","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":100,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(34,'server1',1,'server1.patio-04',2,'point.changed',1799544630368,'{"spec":{"name":"patio-04","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":"standard","tariff_id":"server1.standard.v1","own_price_minor":100,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(35,'server1',1,'server1.patio-02',3,'point.changed',1799544630372,'{"spec":{"name":"patio-02","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":"standard","tariff_id":"server1.standard.v1","own_price_minor":100,"retired_ms":null,"company":"Pátio Verde","site_id":"server1.patio","site_name":"Pátio","site_time_zone":null,"is_restricted":null},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(36,'server1',1,'server1.patio-03',3,'point.changed',1799544630373,'{"spec":{"name":"patio-03","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":"standard","tariff_id":"server1.standard.v1","own_price_minor":100,"retired_ms":null,"company":"Pátio Verde","site_id":"server1.patio","site_name":"Pátio","site_time_zone":null,"is_restricted":null},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(37,'server1',1,'server1.patio-01',3,'point.station_state',1799544630383,'{"station_state":"OFFLINE"}');
INSERT INTO "journal" VALUES(38,'server1',1,'server1.patio-01',4,'point.station_state',1799544630398,'{"station_state":null}');
INSERT INTO "journal" VALUES(39,'server1',1,'server1.patio-01',5,'reservation.reserved',1799544630417,'{"reservation_id":"server1.patio-01.r1-5","driver_id":"lúcia","start_ms":1799544630417,"end_ms":1799551830417,"price_per_kwh_minor":152,"currency":"BRL","created_ms":1799544630417,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.standard.v1","time_zone":null,"entry_id":null,"is_any_point":null,"asked_connector":null,"replaces":null,"by_operator":null,"is_for_now":null}');
INSERT INTO "journal" VALUES(40,'server1',1,'server1.patio-01',6,'session.started',1799544630417,'{"session_id":"server1.patio-01.s1-6","reservation_id":"server1.patio-01.r1-5","driver_id":"lúcia","start_ms":1799544630417,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":152,"currency":"BRL","station_id":"PATIO","transaction_id":"1988259969","id_tag":"05AA0001","meter_start_wh":0,"began_ms":1799532630000,"start_key":"5414af9da31e6a5b","departure_ms":null,"wanted_wh":null,"tariff_id":"server1.standard.v1","time_zone":null,"awaits_car":false,"watched_ms":null}');
INSERT INTO "journal" VALUES(41,'server1',1,'server1.patio-01',7,'session.clock',1799544630419,'{"session_id":"server1.patio-01.s1-6","lag_ms":12000419,"is_lag_steady":false,"moved_ms":0,"until_ms":0,"skipped_ms":0,"is_confirmed":false}');
INSERT INTO "journal" VALUES(42,'server1',1,'server1.patio-01',8,'session.clock',1799544630423,'{"session_id":"server1.patio-01.s1-6","lag_ms":10200419,"is_lag_steady":false,"moved_ms":1800000,"until_ms":1799532630000,"skipped_ms":0,"is_confirmed":false}');
INSERT INTO "journal" VALUES(43,'server1',1,'server1.patio-01',9,'session.metered',1799544630425,'{"session_id":"server1.patio-01.s1-6","energy_wh":4000,"metered_ms":1799534430000,"cost_minor":844,"implausible_wh":null,"meter_stop_wh":4000,"meter_peak_wh":null,"curve":[],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.standard.v1"}');
INSERT INTO "journal" VALUES(44,'server1',1,'server1.patio-01',10,'session.clock',1799544630429,'{"session_id":"server1.patio-01.s1-6","lag_ms":8400429,"is_lag_steady":false,"moved_ms":0,"until_ms":1799534430010,"skipped_ms":0,"is_confirmed":false}');
INSERT INTO "journal" VALUES(45,'server1',1,'server1.patio-01',11,'session.stopped',1799544630430,'{"session_id":"server1.patio-01.s1-6","reservation_id":"server1.patio-01.r1-5","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1799544630430,"energy_wh":8000,"cost_minor":1453,"reason":"driver","implausible_wh":null,"metered_ms":1799536230000,"meter_stop_wh":8000,"meter_peak_wh":null,"stop_reason":"EVDisconnected","stopped_ms":1799536230000,"curve":[[1799536230000,8000]],"tariff_id":"server1.standard.v1","by_operator":null}');
INSERT INTO "journal" VALUES(46,'server1',1,'server1.patio-01',12,'reservation.reserved',1799544630438,'{"reservation_id":"server1.patio-01.r1-12","driver_id":"nuno","start_ms":1799544630438,"end_ms":1799551830438,"price_per_kwh_minor":152,"currency":"BRL","created_ms":1799544630438,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.standard.v1","time_zone":null,"entry_id":null,"is_any_point":null,"asked_connector":null,"replaces":null,"by_operator":null,"is_for_now":null}');
INSERT INTO "journal" VALUES(47,'server1',1,'server1.patio-01',13,'session.started',1799544630438,'{"session_id":"server1.patio-01.s1-13","reservation_id":"server1.patio-01.r1-12","driver_id":"nuno","start_ms":1799544630438,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":152,"currency":"BRL","station_id":"PATIO","transaction_id":"805668138","id_tag":"05AA0002","meter_start_wh":8000,"began_ms":1799538630000,"start_key":"ebc38d1d1dde28a8","departure_ms":null,"wanted_wh":null,"tariff_id":"server1.standard.v1","time_zone":null,"awaits_car":false,"watched_ms":null}');
INSERT INTO "journal" VALUES(48,'server1',1,'server1.patio-01',14,'session.clock',1799544630440,'{"session_id":"server1.patio-01.s1-13","lag_ms":6000440,"is_lag_steady":false,"moved_ms":0,"until_ms":0,"skipped_ms":0,"is_confirmed":false}');
INSERT INTO "journal" VALUES(49,'server1',1,'server1.patio-01',15,'session.clock',1799544630442,'{"session_id":"server1.patio-01.s1-13","lag_ms":4200442,"is_lag_steady":false,"moved_ms":0,"until_ms":1799538630002,"skipped_ms":0,"is_confirmed":false}');
INSERT INTO "journal" VALUES(50,'server1',1,'server1.patio-01',16,'session.metered',1799544630444,'{"session_id":"server1.patio-01.s1-13","energy_wh":4000,"metered_ms":1799540430000,"cost_minor":844,"implausible_wh":null,"meter_stop_wh":12000,"meter_peak_wh":null,"curve":[[1799540430000,4000]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.standard.v1"}');
INSERT INTO "journal" VALUES(51,'server1',1,'server1.patio-01',17,'session.clock',1799544630448,'{"session_id":"server1.patio-01.s1-13","lag_ms":2400447,"is_lag_steady":false,"moved_ms":0,"until_ms":1799540430005,"skipped_ms":0,"is_confirmed":false}');
INSERT INTO "journal" VALUES(52,'server1',1,'server1.patio-01',18,'session.stopped',1799544630452,'{"session_id":"server1.patio-01.s1-13","reservation_id":"server1.patio-01.r1-12","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1799544630452,"energy_wh":10000,"cost_minor":1757,"reason":"driver","implausible_wh":null,"metered_ms":1799542230000,"meter_stop_wh":18000,"meter_peak_wh":null,"stop_reason":"EVDisconnected","stopped_ms":1799542230000,"curve":[[1799542230000,10000]],"tariff_id":"server1.standard.v1","by_operator":null}');
INSERT INTO "journal" VALUES(53,'server1',1,'server1.patio-04',3,'point.changed',1799544630499,'{"spec":{"name":"patio-04","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":152,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":"standard","tariff_id":"server1.standard.v1","own_price_minor":100,"retired_ms":1799544630499,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null},"maintenance":true,"fault":null}');
INSERT INTO "journal" VALUES(54,'server1',1,'server1.garagem-01',1,'point.created',1799544630749,'{"spec":{"name":"garagem-01","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":199,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(55,'server1',1,'server1.garagem-02',1,'point.created',1799544630753,'{"spec":{"name":"garagem-02","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":249,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Pátio Verde","site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(56,'server1',1,'server1.garagem-01',2,'point.station_state',1799544630757,'{"station_state":"OFFLINE"}');
INSERT INTO "journal" VALUES(57,'server1',1,'server1.garagem-02',2,'point.station_state',1799544630759,'{"station_state":"OFFLINE"}');
INSERT INTO "journal" VALUES(58,'server1',1,'server1.garagem-01',3,'point.station_state',1799544630778,'{"station_state":null}');
INSERT INTO "journal" VALUES(59,'server1',1,'server1.garagem-01',4,'reservation.reserved',1799544630783,'{"reservation_id":"server1.garagem-01.r1-4","driver_id":"márcia","start_ms":1799544630783,"end_ms":1799551830783,"price_per_kwh_minor":199,"currency":"BRL","created_ms":1799544630783,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"entry_id":null,"is_any_point":null,"asked_connector":null,"replaces":null,"by_operator":null,"is_for_now":null}');
INSERT INTO "journal" VALUES(60,'server1',1,'server1.garagem-01',5,'session.started',1799544630783,'{"session_id":"server1.garagem-01.s1-5","reservation_id":"server1.garagem-01.r1-4","driver_id":"márcia","start_ms":1799544630783,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":199,"currency":"BRL","station_id":"WB16","transaction_id":"1965187371","id_tag":"04A1B2C3","meter_start_wh":1000000,"began_ms":1799541030000,"start_key":"f897d964e8b446d5","departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"awaits_car":false,"watched_ms":null}');
INSERT INTO "journal" VALUES(61,'server1',1,'server1.garagem-01',6,'session.metered',1799544630786,'{"session_id":"server1.garagem-01.s1-5","energy_wh":5000,"metered_ms":1799542830000,"cost_minor":995,"implausible_wh":null,"meter_stop_wh":1005000,"meter_peak_wh":null,"curve":[],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":null}');
INSERT INTO "journal" VALUES(62,'server1',1,'server1.garagem-01',7,'session.stopped',1799544630788,'{"session_id":"server1.garagem-01.s1-5","reservation_id":"server1.garagem-01.r1-4","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1799544630788,"energy_wh":9300,"cost_minor":1851,"reason":"driver","implausible_wh":null,"metered_ms":1799544570000,"meter_stop_wh":1009300,"meter_peak_wh":null,"stop_reason":"EVDisconnected","stopped_ms":1799544570000,"curve":[],"tariff_id":null,"by_operator":null}');
INSERT INTO "journal" VALUES(63,'server1',1,'server1.garagem-02',3,'point.station_state',1799544630793,'{"station_state":null}');
INSERT INTO "journal" VALUES(64,'server1',1,'server1.garagem-02',4,'reservation.reserved',1799544630807,'{"reservation_id":"server1.garagem-02.r1-4","driver_id":"otávio","start_ms":1799544630807,"end_ms":1799551830807,"price_per_kwh_minor":249,"currency":"BRL","created_ms":1799544630807,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"entry_id":null,"is_any_point":null,"asked_connector":null,"replaces":null,"by_operator":null,"is_for_now":null}');
INSERT INTO "journal" VALUES(65,'server1',1,'server1.garagem-02',5,'session.started',1799544630807,'{"session_id":"server1.garagem-02.s1-5","reservation_id":"server1.garagem-02.r1-4","driver_id":"otávio","start_ms":1799544630807,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":249,"currency":"BRL","station_id":"WB201","transaction_id":"t-1","id_tag":"04D4E5F6","meter_start_wh":500,"began_ms":1799542230000,"start_key":null,"departure_ms":null,"wanted_wh":null,"tariff_id":null,"time_zone":null,"awaits_car":false,"watched_ms":null}');
INSERT INTO "journal" VALUES(66,'server1',1,'server1.garagem-02',6,'session.metered',1799544630810,'{"session_id":"server1.garagem-02.s1-5","energy_wh":3600,"metered_ms":1799543430000,"cost_minor":896,"implausible_wh":null,"meter_stop_wh":4100,"meter_peak_wh":null,"curve":[],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":null}');
INSERT INTO "journal" VALUES(67,'server1',1,'server1.garagem-02',7,'session.stopped',1799544630813,'{"session_id":"server1.garagem-02.s1-5","reservation_id":"server1.garagem-02.r1-4","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1799544630813,"energy_wh":6750,"cost_minor":1681,"reason":"driver","implausible_wh":null,"metered_ms":1799544570000,"meter_stop_wh":7250,"meter_peak_wh":null,"stop_reason":"Local","stopped_ms":1799544570000,"curve":[],"tariff_id":null,"by_operator":null}');
CREATE TABLE known_node (
	id VARCHAR NOT NULL, 
	met_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "known_node" VALUES('server2',1799544615470);
CREATE TABLE load_test (
	id VARCHAR NOT NULL, 
	registered_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE node (
	id VARCHAR NOT NULL, 
	schema_version INTEGER NOT NULL, 
	epoch BIGINT NOT NULL, 
	ver BIGINT NOT NULL, 
	created_ms BIGINT NOT NULL, 
	started_ms BIGINT NOT NULL, 
	is_sample BOOLEAN, 
	id_epoch BIGINT, 
	PRIMARY KEY (id)
);
INSERT INTO "node" VALUES('server1',33,1,67,1799544614929,1799544614929,0,1);
CREATE TABLE node_run (
	id INTEGER NOT NULL, 
	started_ms BIGINT NOT NULL, 
	alive_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "node_run" VALUES(1,1799544615054,1799544631042);
CREATE TABLE ocpi_location (
	id VARCHAR NOT NULL, 
	number BIGINT NOT NULL, 
	members TEXT NOT NULL, 
	evses TEXT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "ocpi_location" VALUES('vagas',1,'{"coordinates":{"latitude":"-12.250000","longitude":"-38.960000"},"time_zone":"America/Bahia","address":"Rua B, 2","city":"Feira de Santana","country":"BRA","publish":true}','[{"point_id":"server1.vaga-01","uid":"server1.vaga-01","members":"{}","is_removed":false}]');
CREATE TABLE ocpi_party (
	id VARCHAR NOT NULL, 
	state VARCHAR NOT NULL, 
	origins TEXT NOT NULL, 
	digests TEXT NOT NULL, 
	secret VARCHAR NOT NULL, 
	version VARCHAR NOT NULL, 
	endpoints TEXT NOT NULL, 
	roles TEXT NOT NULL, 
	registration BIGINT NOT NULL, 
	tokens BIGINT NOT NULL, 
	confirmed BIGINT NOT NULL, 
	updated_ms BIGINT NOT NULL, 
	hub_clients TEXT, 
	set_aside TEXT, 
	tariff_ids TEXT, 
	ended_ms BIGINT, 
	former_hub_clients TEXT, 
	hub_clients_ms BIGINT, 
	PRIMARY KEY (id)
);
CREATE TABLE ocpi_pass (
	id VARCHAR NOT NULL, 
	partner VARCHAR NOT NULL, 
	owner VARCHAR NOT NULL, 
	uid VARCHAR NOT NULL, 
	token_type VARCHAR NOT NULL, 
	contract_id VARCHAR NOT NULL, 
	auth_method VARCHAR NOT NULL, 
	reference VARCHAR, 
	id_tag VARCHAR, 
	station_id VARCHAR, 
	is_open BOOLEAN NOT NULL, 
	created_ms BIGINT NOT NULL, 
	group_id VARCHAR, 
	evse_uids TEXT, 
	connector TEXT, 
	PRIMARY KEY (id)
);
CREATE TABLE ocpi_session (
	id VARCHAR NOT NULL, 
	partner VARCHAR NOT NULL, 
	session_id VARCHAR NOT NULL, 
	pass_id VARCHAR NOT NULL, 
	updated_ms BIGINT NOT NULL, 
	is_settled BOOLEAN NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE ocpi_token (
	id VARCHAR NOT NULL, 
	partner VARCHAR NOT NULL, 
	registration BIGINT NOT NULL, 
	uid VARCHAR NOT NULL, 
	type VARCHAR NOT NULL, 
	document TEXT NOT NULL, 
	valid_from_ms BIGINT, 
	valid_until_ms BIGINT, 
	history TEXT, 
	PRIMARY KEY (id)
);
CREATE TABLE old_charge (
	ended_ms BIGINT NOT NULL, 
	id VARCHAR NOT NULL, 
	point_id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	folded_driver VARCHAR NOT NULL, 
	id_tag VARCHAR, 
	started_ms BIGINT NOT NULL, 
	energy_wh BIGINT NOT NULL, 
	cost_minor BIGINT NOT NULL, 
	currency VARCHAR NOT NULL, 
	PRIMARY KEY (ended_ms, id)
)
 WITHOUT ROWID;
CREATE TABLE partner (
	id VARCHAR NOT NULL, 
	own TEXT, 
	theirs TEXT, 
	sent BIGINT NOT NULL, 
	sent_key VARCHAR NOT NULL, 
	sent_month VARCHAR NOT NULL, 
	received BIGINT NOT NULL, 
	received_key VARCHAR NOT NULL, 
	received_month VARCHAR NOT NULL, 
	has_keyed_groups BOOLEAN, 
	is_outside BOOLEAN, 
	PRIMARY KEY (id)
);
CREATE TABLE partner_authorization (
	id VARCHAR NOT NULL, 
	contract_id VARCHAR NOT NULL, 
	point_id VARCHAR, 
	until_ms BIGINT NOT NULL, 
	"key" VARCHAR, 
	trip_id VARCHAR, 
	currency VARCHAR, 
	price_per_kwh_minor BIGINT, 
	tariff_id VARCHAR, 
	from_ms BIGINT, 
	is_for_card BOOLEAN, 
	max_power_w BIGINT, 
	is_price_published BOOLEAN, 
	tariff_digest VARCHAR, 
	PRIMARY KEY (id)
);
CREATE TABLE partner_bill (
	id VARCHAR NOT NULL, 
	partner VARCHAR NOT NULL, 
	is_payable BOOLEAN NOT NULL, 
	sequence BIGINT NOT NULL, 
	month VARCHAR NOT NULL, 
	bill_id VARCHAR NOT NULL, 
	contract_id VARCHAR NOT NULL, 
	point_id VARCHAR NOT NULL, 
	booking_id VARCHAR, 
	credits VARCHAR, 
	currency VARCHAR NOT NULL, 
	incl_minor BIGINT NOT NULL, 
	document TEXT, 
	tariff TEXT, 
	spent VARCHAR, 
	is_refused BOOLEAN NOT NULL, 
	dispute VARCHAR, 
	is_told BOOLEAN NOT NULL, 
	cancels VARCHAR, 
	ended_dispute VARCHAR, 
	cdr_location TEXT, 
	updated_ms BIGINT, 
	PRIMARY KEY (id)
);
CREATE TABLE reading (
	session_id VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	register_wh BIGINT, 
	power_w INTEGER, 
	current_ma INTEGER, 
	soc INTEGER, 
	PRIMARY KEY (session_id, at_ms)
)
 WITHOUT ROWID;
INSERT INTO "reading" VALUES('server1.garagem-01.s1-5',1799542830000,1005000,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.garagem-01.s1-5',1799544570000,1009300,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.garagem-02.s1-5',1799543430000,4100,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.garagem-02.s1-5',1799544570000,7250,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.norte-02.s1-5',1799544629927,10,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.norte-02.s1-5',1799544629938,15,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.patio-01.s1-13',1799540430000,12000,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.patio-01.s1-13',1799542230000,18000,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.patio-01.s1-6',1799534430000,4000,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.patio-01.s1-6',1799536230000,8000,NULL,NULL,NULL);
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
	departure_ms BIGINT, 
	wanted_wh BIGINT, 
	tariff_id VARCHAR, 
	time_zone VARCHAR, 
	entry_id VARCHAR, 
	is_any_point BOOLEAN, 
	asked_connector VARCHAR, 
	replaces VARCHAR, 
	operator_seq BIGINT, 
	is_for_now BOOLEAN, 
	PRIMARY KEY (id)
);
INSERT INTO "reservation" VALUES('server1.centro-01.r1-2','server1.centro-01','ana','RESERVED',1799631025875,1799634625875,NULL,NULL,NULL,NULL,'k-reserved',189,'BRL',0,NULL,1799544625896,1,2,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.norte-02.r1-2','server1.norte-02','bia','CANCELED',1799638225875,1799641825875,1799544625913,NULL,NULL,NULL,'k-far',149,'BRL',0,'driver',1799544625902,1,3,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.norte-02.r1-4','server1.norte-02','caio','FULFILLED',1799544625920,1799551825920,1799544629938,NULL,NULL,NULL,'k-start',149,'BRL',0,'driver',1799544625920,1,7,1,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.centro-01.r1-3','server1.centro-01','davi','RESERVED',1799652625875,1799656225875,NULL,'server1.trip.t1-1',0,'["server2.centro-01"]','server1.trip.t1-1/0.0',189,'BRL',0,NULL,1799544629946,1,4,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.vaga-01.r1-3','server1.vaga-01','alda','CANCELED',1806454800000,1806462000000,1799544630124,NULL,NULL,NULL,'512412865fb14e00a209d9dacccf8c91',90,'BRL',0,'driver',1799544630113,1,4,0,NULL,NULL,NULL,NULL,NULL,1,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.vaga-02.r1-3','server1.vaga-02','caio','RESERVED',1806454800000,1806462000000,NULL,NULL,NULL,NULL,'d7628076c9e74afbb517b08878961303',90,'BRL',0,NULL,1799544630116,1,3,0,NULL,NULL,NULL,NULL,NULL,1,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.vaga-01.r1-5','server1.vaga-01','bento','RESERVED',1806454800000,1806462000000,NULL,NULL,NULL,NULL,NULL,90,'BRL',0,NULL,1799544630124,1,5,0,NULL,NULL,NULL,NULL,'server1.waiting.w1-1',1,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.vaga-01.r1-6','server1.vaga-01','elis','RESERVED',1803380400000,1803394800000,NULL,NULL,NULL,NULL,'day 0
af77eccd70eb45f9ab68fa0ff4242ec0',90,'BRL',0,NULL,1799544630141,1,6,0,NULL,NULL,NULL,NULL,NULL,1,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.vaga-01.r1-7','server1.vaga-01','elis','RESERVED',1803985200000,1803999600000,NULL,NULL,NULL,NULL,'day 1
af77eccd70eb45f9ab68fa0ff4242ec0',90,'BRL',0,NULL,1799544630143,1,7,0,NULL,NULL,NULL,NULL,NULL,1,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.patio-01.r1-5','server1.patio-01','lúcia','FULFILLED',1799544630417,1799551830417,1799544630430,NULL,NULL,NULL,NULL,152,'BRL',0,'driver',1799544630417,1,11,1,NULL,NULL,'server1.standard.v1',NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.patio-01.r1-12','server1.patio-01','nuno','FULFILLED',1799544630438,1799551830438,1799544630452,NULL,NULL,NULL,NULL,152,'BRL',0,'driver',1799544630438,1,18,1,NULL,NULL,'server1.standard.v1',NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.garagem-01.r1-4','server1.garagem-01','márcia','FULFILLED',1799544630783,1799551830783,1799544630788,NULL,NULL,NULL,NULL,199,'BRL',0,'driver',1799544630783,1,7,1,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.garagem-02.r1-4','server1.garagem-02','otávio','FULFILLED',1799544630807,1799551830807,1799544630813,NULL,NULL,NULL,NULL,249,'BRL',0,'driver',1799544630807,1,7,1,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
CREATE TABLE restore (
	restored_ms BIGINT NOT NULL, 
	backup_ms BIGINT NOT NULL, 
	last_kept_bill BIGINT NOT NULL, 
	last_issued_bill BIGINT NOT NULL, 
	digest VARCHAR NOT NULL, 
	discarded_digest VARCHAR, 
	is_announced BOOLEAN NOT NULL, 
	PRIMARY KEY (restored_ms)
);
CREATE TABLE restore_mark (
	transaction_id BIGINT NOT NULL, 
	PRIMARY KEY (transaction_id)
);
CREATE TABLE retention (
	id VARCHAR NOT NULL, 
	removed_ver BIGINT NOT NULL, 
	archived_ver BIGINT NOT NULL, 
	file VARCHAR NOT NULL, 
	until_ms BIGINT NOT NULL, 
	station_event_id BIGINT NOT NULL, 
	clock_ms BIGINT NOT NULL, 
	jumped_ms BIGINT, 
	PRIMARY KEY (id)
);
CREATE TABLE sent_mail (
	id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	booking_id VARCHAR NOT NULL, 
	sent_ms BIGINT NOT NULL, 
	is_refused BOOLEAN NOT NULL, 
	PRIMARY KEY (id)
);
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
	start_key VARCHAR, 
	departure_ms BIGINT, 
	wanted_wh BIGINT, 
	tariff_id VARCHAR, 
	time_zone VARCHAR, 
	idle_since_ms BIGINT, 
	idle_fee_from_ms BIGINT, 
	reserved_ms BIGINT, 
	curve TEXT, 
	states TEXT, 
	lag_ms BIGINT, 
	is_lag_steady BOOLEAN, 
	PRIMARY KEY (id)
);
INSERT INTO "session" VALUES('server1.norte-02.s1-5','server1.norte-02','server1.norte-02.r1-4','caio','COMPLETED',1799544625920,1799544629938,15,2,149,'BRL',22000,NULL,1799544629938,'driver',1,7,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "session" VALUES('server1.patio-01.s1-6','server1.patio-01','server1.patio-01.r1-5','lúcia','COMPLETED',1799534430000,1799536230000,8000,1453,152,'BRL',22000,NULL,1799536230000,'driver',1,11,NULL,'PATIO','1988259969','05AA0001','EVDisconnected',0,8000,NULL,'5414af9da31e6a5b',NULL,NULL,'server1.standard.v1',NULL,NULL,NULL,NULL,'[[1799536230000,8000]]',NULL,8400429,0);
INSERT INTO "session" VALUES('server1.patio-01.s1-13','server1.patio-01','server1.patio-01.r1-12','nuno','COMPLETED',1799538630000,1799542230000,10000,1757,152,'BRL',22000,NULL,1799542230000,'driver',1,18,NULL,'PATIO','805668138','05AA0002','EVDisconnected',8000,18000,NULL,'ebc38d1d1dde28a8',NULL,NULL,'server1.standard.v1',NULL,NULL,NULL,NULL,'[[1799540430000,4000],[1799542230000,10000]]',NULL,2400447,0);
INSERT INTO "session" VALUES('server1.garagem-01.s1-5','server1.garagem-01','server1.garagem-01.r1-4','márcia','COMPLETED',1799541030000,1799544570000,9300,1851,199,'BRL',22000,NULL,1799544570000,'driver',1,7,NULL,'WB16','1965187371','04A1B2C3','EVDisconnected',1000000,1009300,NULL,'f897d964e8b446d5',NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "session" VALUES('server1.garagem-02.s1-5','server1.garagem-02','server1.garagem-02.r1-4','otávio','COMPLETED',1799542230000,1799544570000,6750,1681,249,'BRL',22000,NULL,1799544570000,'driver',1,7,NULL,'WB201','t-1','04D4E5F6','Local',500,7250,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
CREATE TABLE signed_value (
	session_id VARCHAR NOT NULL, 
	digest VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	context VARCHAR, 
	data VARCHAR NOT NULL, 
	station_key VARCHAR, 
	operator_keys VARCHAR, 
	PRIMARY KEY (session_id, digest)
);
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
	tariff VARCHAR, 
	max_parallel_reservations INTEGER, 
	max_days_per_week INTEGER, 
	PRIMARY KEY (id)
);
INSERT INTO "site" VALUES('server1.vagas','Vagas','America/Bahia',230,NULL,NULL,'[]','[{"point_id":"server1.vaga-01","circuit":null,"phases":["L1","L2","L3"],"reserved_w":0,"min_power_w":null},{"point_id":"server1.vaga-02","circuit":null,"phases":["L1","L2","L3"],"reserved_w":0,"min_power_w":null}]','fair',60,NULL,'[]','[]','[]',NULL,'[]','[]',NULL,NULL,NULL,NULL);
INSERT INTO "site" VALUES('server1.patio','Pátio',NULL,230,30000,NULL,'[]','[{"point_id":"server1.patio-02","circuit":null,"phases":["L1","L2","L3"],"reserved_w":0,"min_power_w":null},{"point_id":"server1.patio-03","circuit":null,"phases":["L1","L2","L3"],"reserved_w":0,"min_power_w":null}]','fair',60,NULL,'[]','[]','[]',NULL,'[]','[]',NULL,NULL,NULL,NULL);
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
	unassigned TEXT, 
	app_tags TEXT, 
	meter_keys TEXT, 
	withdrawal BIGINT, 
	shown_after TEXT, 
	clock_shift_ms BIGINT, 
	suspected_lag_ms BIGINT, 
	without_credentials BOOLEAN, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID;
INSERT INTO "station" VALUES('PATIO','ACCEPTED','[{"connector":1,"point_id":"server1.patio-01"}]','ocpp1.6','Example','One',NULL,NULL,NULL,NULL,1799544630456,1799544630382,NULL,'[]','[]',0,'[]','[]',NULL,0,NULL,NULL,NULL,0);
INSERT INTO "station" VALUES('WB16','ACCEPTED','[{"connector":1,"point_id":"server1.garagem-01"}]','ocpp1.6','Example','One',NULL,NULL,NULL,NULL,1799544630790,1799544630756,NULL,'[]','[]',0,'[]','[]',NULL,0,NULL,NULL,NULL,0);
INSERT INTO "station" VALUES('WB201','ACCEPTED','[{"connector":1,"point_id":"server1.garagem-02"}]','ocpp2.0.1','Example','Two',NULL,NULL,NULL,NULL,1799544630815,1799544630759,NULL,'[]','[]',0,'[]','[]',NULL,0,NULL,NULL,NULL,0);
CREATE TABLE station_event (
	id INTEGER NOT NULL, 
	station_id VARCHAR NOT NULL, 
	kind VARCHAR NOT NULL, 
	code VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	last_ms BIGINT NOT NULL, 
	count BIGINT NOT NULL, 
	connector INTEGER, 
	id_tag VARCHAR, 
	detail VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "station_event" VALUES(4294967297,'PATIO','connection','connected',1799544630397,1799544630397,1,NULL,NULL,NULL);
INSERT INTO "station_event" VALUES(4294967299,'PATIO','boot','booted',1799544630406,1799544630406,1,NULL,NULL,'Example, One');
INSERT INTO "station_event" VALUES(4294967300,'PATIO','connection','disconnected',1799544630455,1799544630455,1,NULL,NULL,NULL);
INSERT INTO "station_event" VALUES(4294967301,'WB16','connection','connected',1799544630777,1799544630777,1,NULL,NULL,NULL);
INSERT INTO "station_event" VALUES(4294967303,'WB16','boot','booted',1799544630778,1799544630778,1,NULL,NULL,'Example, One');
INSERT INTO "station_event" VALUES(4294967304,'WB16','connection','disconnected',1799544630790,1799544630790,1,NULL,NULL,NULL);
INSERT INTO "station_event" VALUES(4294967305,'WB201','connection','connected',1799544630793,1799544630793,1,NULL,NULL,NULL);
INSERT INTO "station_event" VALUES(4294967307,'WB201','boot','booted',1799544630797,1799544630797,1,NULL,NULL,'Example, Two, PowerUp');
INSERT INTO "station_event" VALUES(4294967308,'WB201','command','GetVariables',1799544630802,1799544630810,6,NULL,NULL,'FormatViolation, Additional properties are not allowed (''status'' was unexpected)');
INSERT INTO "station_event" VALUES(4294967309,'WB201','connection','disconnected',1799544630815,1799544630815,1,NULL,NULL,NULL);
CREATE TABLE station_online (
	id INTEGER NOT NULL, 
	station_id VARCHAR NOT NULL, 
	epoch BIGINT NOT NULL, 
	from_ms BIGINT NOT NULL, 
	resumed_ms BIGINT NOT NULL, 
	gaps_ms BIGINT NOT NULL, 
	to_ms BIGINT, 
	PRIMARY KEY (id)
);
INSERT INTO "station_online" VALUES(4294967298,'PATIO',1,1799544630397,1799544630397,0,1799544630455);
INSERT INTO "station_online" VALUES(4294967302,'WB16',1,1799544630777,1799544630777,0,1799544630790);
INSERT INTO "station_online" VALUES(4294967306,'WB201',1,1799544630793,1799544630793,0,1799544630815);
CREATE TABLE tariff (
	id VARCHAR NOT NULL, 
	name VARCHAR NOT NULL, 
	version INTEGER NOT NULL, 
	definition TEXT, 
	groups TEXT NOT NULL, 
	short_form TEXT, 
	created_ms BIGINT NOT NULL, 
	created_by VARCHAR, 
	file_digest VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "tariff" VALUES('server1.cheap.v1','cheap',1,'{"currency":"BRL","tax_included":"YES","elements":[{"price_components":[{"type":"ENERGY","price":0.5,"step_size":1}]}]}','[]','{"currency": "BRL", "energy": "0.50"}',1799544630337,NULL,NULL);
INSERT INTO "tariff" VALUES('server1.standard.v1','standard',1,'{"currency":"BRL","tax_included":"NO","elements":[{"price_components":[{"type":"ENERGY","price":1.289,"vat":18,"step_size":1},{"type":"FLAT","price":2,"vat":18,"step_size":1}]}]}','[["staff","server1.cheap.v1"]]','{"currency": "BRL", "energy": "1.289", "start_fee": 2, "vat": 18, "tax_included": false}',1799544630342,NULL,NULL);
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
	by_operator BOOLEAN, 
	PRIMARY KEY (id)
);
INSERT INTO "trip" VALUES('server1.trip.t1-1','davi','CONFIRMED','k-trip','PlanTrip server1 9c655195af0fd1b596047d08b22984d352e304a8011756e19f60d6f36f199c4e','[{"start_ms":1799652625875,"end_ms":1799656225875,"points":["server1.centro-01"]},{"start_ms":1799663425875,"end_ms":1799667025875,"points":["server2.centro-01"]}]','[{"reservation_id":"server1.centro-01.r1-3","point_id":"server1.centro-01","start_ms":1799652625875,"end_ms":1799656225875,"price_per_kwh_minor":189,"currency":"BRL","created_ms":1799544629946,"witness":[1,3]},{"reservation_id":"server2.centro-01.r1-2","point_id":"server2.centro-01","start_ms":1799663425875,"end_ms":1799667025875,"price_per_kwh_minor":189,"currency":"BRL","created_ms":1799544629949,"witness":[1,2]}]',NULL,NULL,1799544629945,1799544629952,1,0,'[]',1,3,0);
CREATE TABLE waiting_entry (
	id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	site_id VARCHAR, 
	point_id VARCHAR, 
	connector VARCHAR, 
	start_ms BIGINT, 
	end_ms BIGINT, 
	duration_s INTEGER, 
	departure_ms BIGINT, 
	wanted_wh BIGINT, 
	wait_until_ms BIGINT NOT NULL, 
	status VARCHAR NOT NULL, 
	reason VARCHAR, 
	reservation_id VARCHAR, 
	created_ms BIGINT NOT NULL, 
	ended_ms BIGINT, 
	epoch BIGINT NOT NULL, 
	number BIGINT NOT NULL, 
	first_ver BIGINT NOT NULL, 
	last_ver BIGINT, 
	replaces VARCHAR, 
	reserved_ms BIGINT, 
	PRIMARY KEY (id)
);
INSERT INTO "waiting_entry" VALUES('server1.waiting.w1-1','bento','server1.vagas',NULL,NULL,1806454800000,1806462000000,NULL,NULL,NULL,1806458400000,'BOOKED',NULL,'server1.vaga-01.r1-5',1799544630119,1799544630124,1,1,22,24,NULL,NULL);
INSERT INTO "waiting_entry" VALUES('server1.waiting.w1-2','dora','server1.vagas',NULL,NULL,1806454800000,1806462000000,NULL,NULL,NULL,1806458400000,'CANCELED','driver',NULL,1799544630121,1799544630131,1,2,22,24,NULL,NULL);
CREATE TABLE webhook_message (
	id VARCHAR NOT NULL, 
	number BIGINT NOT NULL, 
	receiver VARCHAR NOT NULL, 
	created_ms BIGINT NOT NULL, 
	body TEXT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE INDEX bill_card ON bill (id_tag, issued_ms) WHERE id_tag IS NOT NULL;
CREATE INDEX bill_driver ON bill (driver_id, issued_ms);
CREATE INDEX bill_ended ON bill (ended_ms, number, currency, kind, energy_wh, excl_minor, incl_minor, site_id, folded_driver, started_ms);
CREATE INDEX bill_issued ON bill (issued_ms, number, currency, kind, energy_wh, excl_minor, incl_minor);
CREATE INDEX bill_point ON bill (point_id, issued_ms);
CREATE UNIQUE INDEX bill_replaces ON bill (replaces) WHERE replaces IS NOT NULL;
CREATE INDEX bill_session ON bill (session_id);
CREATE INDEX bill_site ON bill (site_id, issued_ms, number, ended_ms, currency, kind, energy_wh, excl_minor, incl_minor) WHERE site_id IS NOT NULL;
CREATE INDEX card_driver ON card (driver_id);
CREATE INDEX contract_driver ON contract (driver_id);
CREATE INDEX driver_group_version ON driver_group (name, version);
CREATE INDEX driver_notice_driver ON driver_notice (driver_id);
CREATE INDEX idempotency_key_caller ON idempotency_key (substr("key", nullif(instr("key", char(10) || 'driver '), 0) + 8)) WHERE substr("key", nullif(instr("key", char(10) || 'driver '), 0) + 8) IS NOT NULL;
CREATE INDEX idempotency_key_driver ON idempotency_key (substr(substr(fingerprint, nullif(instr(fingerprint, '"driver_id":"'), 0) + 13), 1, instr(substr(fingerprint, nullif(instr(fingerprint, '"driver_id":"'), 0) + 13), '"') - 1)) WHERE substr(substr(fingerprint, nullif(instr(fingerprint, '"driver_id":"'), 0) + 13), 1, instr(substr(fingerprint, nullif(instr(fingerprint, '"driver_id":"'), 0) + 13), '"') - 1) IS NOT NULL;
CREATE UNIQUE INDEX idempotency_key_key ON idempotency_key ("key");
CREATE INDEX invitation_expires ON invitation (expires_ms);
CREATE INDEX invitation_holder ON invitation (holder);
CREATE INDEX journal_driver ON journal (substr(substr(data, nullif(instr(data, '"driver_id":"'), 0) + 13), 1, instr(substr(data, nullif(instr(data, '"driver_id":"'), 0) + 13), '"') - 1)) WHERE substr(substr(data, nullif(instr(data, '"driver_id":"'), 0) + 13), 1, instr(substr(data, nullif(instr(data, '"driver_id":"'), 0) + 13), '"') - 1) IS NOT NULL;
CREATE INDEX journal_settings ON journal (point_id, ver) WHERE type in ('point.created', 'point.changed');
CREATE INDEX ocpi_pass_card ON ocpi_pass (id_tag, is_open);
CREATE INDEX ocpi_session_pass ON ocpi_session (pass_id);
CREATE INDEX ocpi_session_unsettled ON ocpi_session (partner) WHERE not is_settled;
CREATE INDEX ocpi_session_updated ON ocpi_session (partner, updated_ms);
CREATE INDEX ocpi_token_registration ON ocpi_token (partner, registration);
CREATE INDEX ocpi_token_uid ON ocpi_token (uid);
CREATE UNIQUE INDEX old_charge_id ON old_charge (id);
CREATE INDEX partner_authorization_contract ON partner_authorization (contract_id, until_ms);
CREATE INDEX partner_authorization_open ON partner_authorization (until_ms) WHERE point_id is null;
CREATE INDEX partner_bill_bill ON partner_bill (bill_id);
CREATE INDEX partner_bill_contract ON partner_bill (contract_id, point_id);
CREATE INDEX partner_bill_disputed ON partner_bill (partner) WHERE dispute is not null or ended_dispute is not null;
CREATE INDEX partner_bill_month ON partner_bill (partner, is_payable, month, sequence);
CREATE INDEX partner_bill_sequence ON partner_bill (partner, is_payable, sequence);
CREATE INDEX partner_bill_untold ON partner_bill (partner) WHERE not is_told;
CREATE INDEX reservation_driver ON reservation (driver_id, created_ms, id, status);
CREATE INDEX reservation_in_force ON reservation (created_ms) WHERE status in ('ACTIVE', 'PENDING', 'RESERVED');
CREATE INDEX reservation_trip ON reservation (trip_id) WHERE trip_id IS NOT NULL;
CREATE INDEX sent_mail_driver ON sent_mail (driver_id);
CREATE INDEX session_driver ON session (driver_id, started_ms, id, status);
CREATE INDEX session_ended ON session (ended_ms);
CREATE INDEX session_not_completed ON session (id) WHERE status <> 'COMPLETED';
CREATE INDEX session_open ON session (point_id) WHERE station_id IS NOT NULL AND stop_reason IS NULL;
CREATE INDEX session_point ON session (point_id, started_ms, id);
CREATE INDEX session_transaction ON session (station_id, transaction_id) WHERE station_id IS NOT NULL;
CREATE INDEX station_event_kind ON station_event (kind, id);
CREATE INDEX station_event_station ON station_event (station_id, kind, id);
CREATE INDEX station_online_station ON station_online (station_id, id);
CREATE INDEX tariff_version ON tariff (name, version);
CREATE INDEX trip_driver ON trip (driver_id, created_ms, id);
CREATE INDEX trip_under_way ON trip (id) WHERE settled IS 0 OR cancel_asked IS 1;
CREATE INDEX waiting_entry_driver ON waiting_entry (driver_id);
CREATE INDEX waiting_entry_open ON waiting_entry (epoch, number) WHERE status = 'WAITING';
COMMIT;
